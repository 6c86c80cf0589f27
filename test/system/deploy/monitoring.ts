import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { CHART } from './tools.ts'

export const RULES_FILE = join(CHART, 'monitoring/alerts.yaml')

export const ALERTS = readFileSync(RULES_FILE, 'utf8')
  .split('- alert: ')
  .slice(1)
  .map((rule) => ({
    name: /^\w+/.exec(rule)[0],
    query: /expr: (.*?)\n {8}\w/s.exec(rule)[1],
    link: /runbook_url: (\S+)/.exec(rule)[1],
  }))

const { panels } = JSON.parse(readFileSync(join(CHART, 'monitoring/dashboard.json'), 'utf8'))

export const DASHBOARD_QUERIES: string[] = panels.flatMap(({ targets }) =>
  targets.map(({ expr }) => expr),
)

/** What can be checked of the files in `deploy` without the tools that read them. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { VERSION_PATTERNS } from '../../../scripts/version.ts'
import { ALERTS } from './monitoring.ts'
import { ROOT } from './tools.ts'

const read = (path: string) => readFileSync(join(ROOT, path), 'utf8')

test.each(Object.entries(VERSION_PATTERNS))('%s has the version of the package', (path, place) => {
  const { version } = JSON.parse(read('package.json'))
  expect(new Set(read(path).match(place))).toEqual(new Set([version]))
})

test('each alert links to a passage of its own in the manual', () => {
  const page = 'docs/operate/alerts.md'
  const headings = [...read(page).matchAll(/^#+ (Aether\w+)$/gm)].map(([, name]) => name)
  expect(ALERTS.map(({ name }) => name)).toEqual(headings)
  for (const { name, link } of ALERTS) expect(link).toBe(`${page}#${name.toLowerCase()}`)
})

test('the systemd unit lets instances outlive the node, and run out of memory alone', () => {
  const needed = ['KillMode=process', 'Delegate=yes', 'OOMPolicy=continue']
  expect(read('deploy/aether.service').split('\n')).toEqual(expect.arrayContaining(needed))
})

/** Runs the sweep's routes, pages and commands against one server, and measures each. */
import { setTimeout as sleep } from 'node:timers/promises'
import { ADMIN_ROUTES } from '../../../src/console/admin/routes.ts'
import { CODE_ROUTES } from '../../../src/console/code/routes.ts'
import { DEVELOPER_ROUTES } from '../../../src/console/developer/routes.ts'
import { launchChromium } from '../../console/chromium.ts'
import { spawnCommand } from './command.ts'
import { threadsCpuMsOf } from './process.ts'
import { untilQuiet } from './server.ts'
import { COMMAND_LINES, HAS_VERDICT } from './sweep-commands.ts'
import type { Site } from './sweep-data.ts'
import { OTHER_REQUESTS, PAGES, requestOf } from './sweep-requests.ts'

export type Run = {
  readonly site: Site
  /** What stands for `{name}` in the steps. */
  readonly values: Readonly<Record<string, string>>
  readonly isChosen: (name: string) => boolean
}

export type Measured = {
  readonly name: string
  readonly ms: number
  readonly serverCpuMs: number
  readonly commandCpuMs?: number
  /** The size of the response or of the output. */
  readonly bytes?: number
  /** Each as `GET /path`. */
  readonly requests: readonly string[]
  readonly failure?: string
}

/** A page has loaded when it shows no spinner, and has had no open request for this long. */
const PAGE_QUIET_MS = 150
const PAGE_MS_MAX = 60_000
const POLL_MS = 20

/** A step that costs the server this much may leave background work, which the next one waits for. */
const HEAVY_CPU_MS = 150

const isShown = () => document.querySelector('h1') && !document.querySelector('.spinner')

export const PAGE_PATTERNS = [...DEVELOPER_ROUTES, ...CODE_ROUTES, ...ADMIN_ROUTES].map(
  ({ path }) => path,
)

export const pathsOf = (pattern: string) =>
  PAGES[pattern] ?? (pattern.includes(':') ? [] : [pattern])

/** Returns the operations of the server's OpenAPI document. */
export async function operationsOf({ send }: Site) {
  const { paths } = JSON.parse(await send('GET', '/api/v1/openapi.json'))
  return Object.entries(paths).flatMap(([path, methods]) =>
    Object.entries(methods).map(([method, it]) => ({ ...it, path, method: method.toUpperCase() })),
  )
}

/** Sends each GET once. The routes that change something run as part of the commands. */
export async function* routes(run: Run): AsyncGenerator<Measured> {
  const operations = (await operationsOf(run.site)).filter(({ method }) => method === 'GET')
  // An admin method and its alias have the same summary.
  const distinct = Map.groupBy(operations, ({ summary }) => summary).values()
  const paths = [...distinct].flatMap((aliases) => requestOf(aliases.at(-1)) ?? [])
  for (const path of [...paths, ...OTHER_REQUESTS]) {
    yield* measured(run, `GET ${path}`, async () => {
      const answer = await run.site.send('GET', withValues(path, run))
      return { bytes: answer.length, requests: [`GET ${withValues(path, run)}`] }
    })
  }
}

export async function* pages(run: Run): AsyncGenerator<Measured> {
  const { origin } = run.site.node
  await using browser = await launchChromium()
  const localStorage = [{ name: 'aether-token:/console', value: run.site.token }]
  const page = await browser.newPage({
    storageState: { cookies: [], origins: [{ origin, localStorage }] },
  })
  const open = new Set()
  let requests: string[] = []
  let lastMs = 0
  page.on('request', (request) => {
    open.add(request)
    requests.push(`${request.method()} ${request.url().slice(origin.length)}`)
  })
  for (const event of ['requestfinished', 'requestfailed'] as const) {
    page.on(event, (request) => {
      open.delete(request)
      lastMs = performance.now()
    })
  }
  // The browser caches the console's code.
  await page.goto(`${origin}/console/why`)
  for (const path of PAGE_PATTERNS.flatMap(pathsOf)) {
    yield* measured(run, `page ${path}`, async () => {
      await page.goto('about:blank')
      open.clear()
      requests = []
      const startMs = performance.now()
      await page.goto(`${origin}/console${withValues(path, run)}`)
      await page.waitForFunction(isShown, undefined, { polling: POLL_MS, timeout: PAGE_MS_MAX })
      const shownMs = performance.now()
      do {
        if (performance.now() - startMs > PAGE_MS_MAX) throw new Error('It keeps loading.')
        await sleep(POLL_MS)
      } while (open.size > 0 || performance.now() - lastMs < PAGE_QUIET_MS)
      return { ms: Math.max(shownMs, lastMs) - startMs, requests }
    })
  }
}

export async function* commands(run: Run): AsyncGenerator<Measured> {
  const { node, token, directory } = run.site
  const options = { cwd: directory, env: { AETHER_SERVER: node.origin, AETHER_TOKEN: token } }
  for (const line of COMMAND_LINES) {
    yield* measured(run, `aether ${line}`, async () => {
      const ended = await spawnCommand([], withValues(line, run).split(' '), options)
      const { code, errors, output, cpuSeconds, requests } = ended
      if (code !== 0 && !(HAS_VERDICT.test(line) && output !== ''))
        throw new Error(errors || output)
      return { commandCpuMs: cpuSeconds * 1_000, bytes: output.length, requests }
    })
  }
}

async function* measured(run: Run, name: string, work): AsyncGenerator<Measured> {
  if (!run.isChosen(name)) return
  const { pid } = run.site.node.process
  const [startMs, startCpuMs] = [performance.now(), threadsCpuMsOf(pid)]
  const outcome = await work().catch(({ message }) => ({ failure: message, requests: [] }))
  const ms = performance.now() - startMs
  const serverCpuMs = threadsCpuMsOf(pid) - startCpuMs
  yield { name, ms, serverCpuMs, ...outcome }
  if (serverCpuMs > HEAVY_CPU_MS) await untilQuiet(run.site.node)
}

function withValues(step: string, { values }: Run): string {
  return step.replace(/\{(\w+)}/g, (_, name) => values[name])
}

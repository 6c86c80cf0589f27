/**
 * `npm run bench -- lifecycle`: what counting downloads and 1,000 blocks cost a GET, and the time
 * and memory of a clean-up of 100,000 versions (`--versions`), half of them of one artifact. Exit
 * code 1 when a bar is missed, 2 when the machine lacks something.
 */
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { concurrently } from '../../../src/base/concurrently.ts'
import { savedToken } from '../../../src/cli/session/kept-tokens.ts'
import { startAether } from './aether.ts'
import { alternate, FLAGS, type Outcome, type Running, runBench } from './bench.ts'
import { describeMachine } from './machine.ts'
import { LOAD_CORE, residentBytesOf } from './process.ts'
import { round, spreadOf, table, verdict } from './report.ts'
import { type Server, store } from './server.ts'
import { startWrk } from './wrk.ts'

const GET_RATIO_MIN = 0.95
/** LevelDB's buffers and V8's young generation, which any sustained writing fills. */
const EXTRA_MB_MAX = 150

const POM = Buffer.from('<project><packaging>pom</packaging></project>'.padEnd(1_000))

const { values: flags } = parseArgs({ options: { ...FLAGS, versions: { type: 'string' } } })
const versions = Number(flags.versions ?? (flags.quick ? 2_000 : 100_000))

process.exitCode = await runBench({
  flags,
  packages: { wrk: 'wrk' },
  lack: () => (versions >= 200 ? undefined : '--versions takes a number from 200 on'),
  machine: describeMachine,
  measure,
})

async function measure(scratch: string, running: Running): Promise<Outcome> {
  // A node keeps its administrator's token there.
  process.env['XDG_CONFIG_HOME'] = scratch
  const start = async (name: string) => {
    const directory = join(scratch, name)
    mkdirSync(directory, { recursive: true })
    const node = await startAether({ directory, nodeFlags: flags['node-flag'] })
    running.push({ close: () => node.stop() })
    return node
  }
  const ratio = await measureGets(await start('counting'), await start('plain'))
  const steps = await measureCleanup(await start('clean-up'))
  const getsPass = ratio.median >= GET_RATIO_MIN
  const memoryPasses = steps.every(({ extraMB }) => extraMB <= EXTRA_MB_MAX)
  const rows = steps.map(({ name, seconds, extraMB }) => [name, round(seconds), round(extraMB)])
  const percent = (share: number) => `${(share * 100).toFixed(1)}%`
  const text = [
    `GET of a POM, counted and with 1,000 blocks: ${percent(ratio.median)} of the plain rate`,
    `(${percent(ratio.min)} to ${percent(ratio.max)}): ${verdict(getsPass)}`,
    table([`${versions} versions`, 'seconds', 'more memory, MB'], rows),
    `At most ${EXTRA_MB_MAX} MB more: ${verdict(memoryPasses)}`,
  ].join('\n')
  return { passed: getsPass && memoryPasses, text, report: { ratio, versions, steps } }
}

/** Downloads from the repository `infra` are not counted, which makes it the baseline. */
async function measureGets(counting: Server, plain: Server) {
  const path = 'com/acme/app/1.0/app-1.0.pom'
  const blocks = Array.from({ length: flags.quick ? 20 : 1_000 }, (_, index) =>
    index % 2 === 0 ? `org.bad:lib${index}:[1,2)` : index.toString(16).padStart(64, '0'),
  )
  for (const target of blocks) await admin(counting, 'block', { target, reason: 'CVE' })
  const named =
    '<metadata><versioning><versions><version>1.0</version></versions></versioning></metadata>'
  for (const [node, repository] of [
    [counting, 'releases'],
    [plain, 'infra'],
  ] as const) {
    await send(node, 'PUT', `/repository/${repository}/${path}`, POM)
    await send(node, 'PUT', `/repository/${repository}/com/acme/app/maven-metadata.xml`, named)
  }
  const rate = (node: Server, repository: string) => async () => {
    const { requests, durationUs } = await startWrk({
      name: 'aether',
      script: 'get',
      url: `${node.origin}/repository/${repository}/${path}`,
      connections: 32,
      durationS: flags.quick ? 1 : 4,
      core: LOAD_CORE,
    }).totals
    return requests / durationUs
  }
  const pairs = await alternate(
    flags.quick ? 2 : 10,
    rate(counting, 'releases'),
    rate(plain, 'infra'),
  )
  // The first pair warms up.
  return spreadOf(pairs.slice(1).map(({ ours, theirs }) => ours / theirs))
}

async function measureCleanup(node: Server) {
  await concurrently(Array(versions).keys(), 64, (index) => {
    const artifact = index % 2 === 0 ? 'large' : `small${Math.floor(index / 200)}`
    return store(node, `/repository/releases/g/${artifact}/${index}/${artifact}-${index}.pom`, POM)
  })
  const rules = JSON.stringify({ keepVersions: 5, keepUsed: '1ms' })
  await send(node, 'PATCH', '/api/v1/repositories/releases', rules)
  const expected = versions - 5 * (1 + Math.ceil(versions / 200))
  const { pid } = node.process
  const beforeBytes = residentBytesOf(pid)
  const step = async (name: string, method: string, input: object) => {
    let peakBytes = beforeBytes
    const timer = setInterval(() => {
      peakBytes = Math.max(peakBytes, residentBytesOf(pid))
    }, 50)
    const startMs = performance.now()
    const { files } = await admin(node, method, input).finally(() => clearInterval(timer))
    if (files !== expected) throw new Error(`${name} has taken ${files} files, not ${expected}`)
    const seconds = (performance.now() - startMs) / 1_000
    return { name, seconds, extraMB: (peakBytes - beforeBytes) / 1e6 }
  }
  return [
    await step('dry run', 'clean-up', { repository: 'releases', dryRun: true }),
    await step('clean-up', 'clean-up', { repository: 'releases' }),
    await step('purge', 'purge', { all: true }),
  ]
}

async function admin(node: Server, method: string, input: object) {
  const path = `/api/v1/services/artifact-repo/${method}`
  const lines = (await send(node, 'POST', path, JSON.stringify(input))).trim().split('\n')
  const last = JSON.parse(lines.at(-1)!)
  // A method that ends before its first progress answers with its result alone.
  const { result = last, problem } = last
  if (problem !== undefined) throw new Error(`${method}: ${problem.detail}`)
  return result
}

async function send(node: Server, method: string, path: string, body: string | Buffer) {
  const headers = {
    Authorization: `Bearer ${savedToken(node.origin, process.env)}`,
    Accept: 'application/x-ndjson',
  }
  const answer = await fetch(node.origin + path, { method, headers, body })
  const text = await answer.text()
  if (!answer.ok) throw new Error(`${method} ${path}: ${answer.status} ${text}`)
  return text
}

/**
 * `npm run bench -- console`: how fast a node with 200,000 files (`--files`) answers searches and
 * the requests of the console's pages, and how much more memory it then has when idle. Exit code 1
 * when a bar is missed, 2 when the machine lacks something.
 */
import { hash } from 'node:crypto'
import { mkdirSync } from 'node:fs'
import { Agent } from 'node:http'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { concurrently } from '../../../src/base/concurrently.ts'
import { LAUNCHER, startAether } from './aether.ts'
import { FLAGS, type Outcome, type Running, runBench } from './bench.ts'
import { artifactAt, FILES_PER_VERSION, filesOf, LARGE, versionsFor } from './console-data.ts'
import { describeMachine } from './machine.ts'
import { cpuMsOf, mappedBytesOf, residentBytesOf } from './process.ts'
import { round, spreadOf, table, verdict } from './report.ts'
import { type Server, sendBy, timed } from './server.ts'

const ANSWER_MS_MAX = 200
const GROWTH_MB_MAX = 80

const { values: flags } = parseArgs({ options: { ...FLAGS, files: { type: 'string' } } })
const files = Number(flags.files ?? (flags.quick ? 4_000 : 200_000))
const rounds = flags.quick ? 3 : 9

/** The node forgets the catalog after 40 s at the latest, and then collects its garbage. */
const IDLE_MS = flags.quick ? 3_000 : 60_000

const agent = new Agent({ keepAlive: true })
const send = sendBy(agent)

process.exitCode = await runBench({
  flags,
  packages: {},
  lack: () => (files >= 1_000 ? undefined : '--files takes a number from 1000 on'),
  machine: describeMachine,
  measure,
})

async function measure(scratch: string, running: Running): Promise<Outcome> {
  // A node keeps its administrator's token there.
  process.env['XDG_CONFIG_HOME'] = scratch
  running.push({ close: async () => agent.destroy() })
  const start = async (name: string) => {
    const directory = join(scratch, name)
    mkdirSync(directory, { recursive: true })
    const nodeFlags = flags['node-flag']
    // The launcher sets up `malloc`.
    const program = nodeFlags.length === 0 ? [LAUNCHER] : undefined
    const node = await startAether({ directory, core: 'any', nodeFlags, program })
    running.push({ close: () => node.stop() })
    return node
  }
  const empty = await start('empty')
  const filled = await start('full')
  const fill = await timed(filled, () => deployAll(filled))
  const index = await timed(filled, () => untilIndexed(filled))
  await filled.stop()
  // What the deploys have left in memory is not the index's.
  const restarted = await start('full')
  const [emptyMemory, unusedMemory] = await idleMemoryOf([empty, restarted])
  await restarted.stop()
  const node = await start('full')
  const pages = await measurePages(node)
  const [usedMemory] = await idleMemoryOf([node])
  const arePagesFast = pages.every(
    ({ firstMs, medianMs }) => Math.max(firstMs, medianMs) <= ANSWER_MS_MAX,
  )
  const isSmall = ({ residentMB }) => residentMB - emptyMemory.residentMB <= GROWTH_MB_MAX
  const memoryRows = Object.entries({
    'an empty node': emptyMemory,
    'after a restart, no requests': unusedMemory,
    'after the requests above': usedMemory,
  }).map(([name, { residentMB, mappedMB }]) => [name, round(residentMB), round(mappedMB)])
  const rows = pages.map((it) => [it.name, ...[it.firstMs, it.medianMs, it.cpuMs].map(round)])
  const took = ({ seconds, cpuSeconds }) => `${round(seconds)} s (${round(cpuSeconds)} s of CPU)`
  const lines = [
    `Deploying ${files} files: ${took(fill)}. Indexing what was left: ${took(index)}.`,
    table(['after a restart', 'first, ms', 'median, ms', 'CPU, ms'], rows),
    `Each within ${ANSWER_MS_MAX} ms: ${verdict(arePagesFast)}`,
    table(['idle', 'resident, MB', 'of that mapped files, MB'], memoryRows),
    `At most ${GROWTH_MB_MAX} MB more after a restart: ${verdict(isSmall(unusedMemory))}`,
    `At most ${GROWTH_MB_MAX} MB more after the requests: ${verdict(isSmall(usedMemory))}`,
  ]
  const report = { files, fill, index, pages, emptyMemory, unusedMemory, usedMemory }
  return {
    passed: arePagesFast && isSmall(unusedMemory) && isSmall(usedMemory),
    text: lines.join('\n'),
    report,
  }
}

async function idleMemoryOf(nodes: readonly Server[]) {
  console.log(`idle for ${IDLE_MS / 1_000} s`)
  await sleep(IDLE_MS)
  return nodes.map(({ process: { pid } }) => {
    return { residentMB: residentBytesOf(pid) / 1e6, mappedMB: mappedBytesOf(pid) / 1e6 }
  })
}

async function deployAll(node: Server): Promise<void> {
  let count = 0
  await concurrently(versionsFor(files), 128, async (version) => {
    for (const [path, body] of filesOf(version)) {
      await send(node, 'PUT', `/repository/releases/${path}`, body)
    }
    count += FILES_PER_VERSION
    if (count % (files / 10) < FILES_PER_VERSION) console.log(`deployed ${count} of ${files} files`)
  })
}

async function untilIndexed(node: Server): Promise<void> {
  for (;;) {
    const { entries, isIndexing } = JSON.parse(await send(node, 'GET', '/api/v1/browse'))
    const indexed = entries.reduce((sum, entry) => sum + entry.files, 0)
    console.log(`indexed ${indexed} of ${files} files`)
    const { coverage } = JSON.parse(await send(node, 'GET', '/api/v1/affected?target=no:library'))
    if (!isIndexing && coverage.notIndexed === 0) return
    await sleep(flags.quick ? 1_000 : 5_000)
  }
}

/** Each with its requests, which the console sends at once, and a text that the first answers. */
function pagesOf() {
  const { groupId, artifactId, className } = artifactAt(7)
  const version = { ...artifactAt(7), version: '1.2' }
  const sha1 = hash('sha1', filesOf(version)[0][1])
  const search = (q: string) => [`/api/v1/search?${new URLSearchParams({ q })}`]
  const artifactPage = (name: string) => [
    `/api/v1/artifacts/${name}`,
    `/api/v1/artifacts/${name}/versions/1.2`,
    `/api/v1/artifacts/${name}/versions/1.2/pom`,
    `/api/v1/artifacts/${name}/dependents`,
    `/api/v1/services/artifact-repo/usage?artifact=${name}`,
  ]
  const large = `${LARGE.groupId}:${LARGE.artifactId}`
  return [
    ['start page: the latest artifacts', search(''), 'hits":[{'],
    ['search: one letter', search('e'), 'hasMore":true'],
    ['search: words', search('team7 billing'), 'team7'],
    ['search: a Gradle line', search(`api("${groupId}:${artifactId}:1.2")`), artifactId],
    ['search: SHA-1', search(sha1), artifactId],
    ['search: a class', search(className), artifactId],
    ['search: a class of all jars', search('Config'), 'hasMore":true'],
    ['search: nothing', search('zzzz'), 'hits":[]'],
    ['browse: the root', ['/api/v1/browse'], 'com'],
    ['browse: all groups', ['/api/v1/browse?path=com/acme'], 'team1'],
    ['artifact', artifactPage(`${groupId}:${artifactId}`), '1.4'],
    ['artifact with most versions, used by all', artifactPage(large), '"next"'],
    ['a source file', [`/sources/${groupId}/${artifactId}/1.2/Main.java`], 'class'],
    ['Nexus: SHA-1', [`/service/rest/v1/search?sha1=${sha1}`], artifactId],
    ['Nexus: a wildcard', ['/service/rest/v1/search?group=com.acme.team*'], 'downloadUrl'],
  ] as const
}

async function measurePages(node: Server) {
  // The console's first request, for which the node loads its API.
  await send(node, 'GET', '/api/v1/status')
  const measured = []
  for (const [name, paths, expected] of pagesOf()) {
    const times = []
    const startCpuMs = cpuMsOf(node.process.pid)
    for (let count = 0; count < rounds; count++) {
      const startMs = performance.now()
      const [answer] = await Promise.all(paths.map((path) => send(node, 'GET', path)))
      times.push(performance.now() - startMs)
      if (!answer.includes(expected))
        throw new Error(`${name}: no ${expected} in ${answer.slice(0, 300)}`)
    }
    const cpuMs = (cpuMsOf(node.process.pid) - startCpuMs) / rounds
    measured.push({ name, firstMs: times[0], medianMs: spreadOf(times).median, cpuMs })
  }
  return measured
}

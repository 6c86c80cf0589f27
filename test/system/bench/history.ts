/**
 * `npm run bench -- history`: the CPU time of a SNAPSHOT's metadata, deploy and indexing on a node
 * with 500,000 files in 30 modules, beside a new node. Half of the modules have their history in
 * the requested version, the others in an older version. Exit code 1 above twice the new node's
 * time. Takes about ten minutes. `--files` sets the size.
 */
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { concurrently } from '../../../src/base/concurrently.ts'
import { alternate, FLAGS, type Outcome, type Running, runBench } from './bench.ts'
import { FILES_PER_VERSION, filesOf } from './console-data.ts'
import { describeMachine } from './machine.ts'
import { ratioText, spreadOf, table, times, verdict } from './report.ts'
import { YearNode } from './year-node.ts'
import { REQUESTS_AT_ONCE, range, timestampOf } from './year-team.ts'

const MODULES = 30
const VERSION = '2.0-SNAPSHOT'
const RATIO_MAX = 2
const PAIRS = 5
const READS = 3_000
const BUILDS_PER_BATCH = 64

const { values: flags } = parseArgs({ options: { ...FLAGS, files: { type: 'string' } } })
const files = Number(flags.files ?? (flags.quick ? 60_000 : 500_000))
const oldBuilds = Math.ceil(files / MODULES / FILES_PER_VERSION)

const base = (module: number) => `/repository/snapshots/com/acme/m${module}`

const ROWS = [
  { key: 'metadata', title: 'metadata of a SNAPSHOT' },
  { key: 'deploy', title: 'requests of a deploy' },
  { key: 'indexing', title: 'indexing after a deploy' },
]

process.exitCode = await runBench({ flags, packages: {}, machine: describeMachine, measure })

async function measure(scratch: string, running: Running): Promise<Outcome> {
  const [old, young] = await Promise.all(
    ['old', 'new'].map((name) => YearNode.start({ directory: join(scratch, name) })),
  )
  running.push(old, young)
  await fill(old)
  await old.untilIdle()
  let build = oldBuilds
  const onOld = () => measureBuild(old, ++build)
  const onYoung = () => measureBuild(young, ++build)
  const [first, ...pairs] = await alternate(1 + PAIRS, onOld, onYoung)
  const rows = ROWS.map(({ key, title }) => {
    const medianMs = (side: string) => spreadOf(pairs.map((pair) => pair[side][key])).median
    const ratio = spreadOf(pairs.map(({ ours, theirs }) => ours[key] / theirs[key]))
    const passed = ratio.median <= RATIO_MAX
    return { title, oldMs: medianMs('ours'), newMs: medianMs('theirs'), ratio, passed }
  })
  const cells = rows.map(({ title, oldMs, newMs, ratio, passed }) => [
    title,
    ...[oldMs, newMs].map((ms) => `${ms.toFixed(2)} ms`),
    ratioText(ratio),
    `≤ ${times(RATIO_MAX)}`,
    verdict(passed),
  ])
  const heads = ['CPU time', `${files.toLocaleString('en')} files`, 'new node', 'ratio', 'bar', '']
  const [oldMs, newMs] = [first.ours, first.theirs].map((costs) => costs.deploy.toFixed(0))
  const once = `A module's first deploy reads its history once: ${oldMs} ms against ${newMs} ms.`
  return {
    passed: rows.every(({ passed }) => passed),
    text: `\n${table(heads, cells)}\n${once}`,
    report: { files, rows, first },
  }
}

/** Deploys a build, and then reads its metadata. Returns the CPU time of one operation. */
async function measureBuild(node: YearNode, build: number) {
  const deployed = await node.costOf(MODULES, () => deploy(node, build))
  const indexing = await node.costOf(MODULES, () => node.untilIdle())
  const metadata = await node.costOf(READS, () => read(node, READS))
  return { metadata: metadata.cpuMs, deploy: deployed.cpuMs, indexing: indexing.cpuMs }
}

/** Returns the paths and bytes of one build. */
function buildOf(module: number, version: string, build: number): [string, Buffer][] {
  const name = version.replace('SNAPSHOT', `${timestampOf(1.6e12 + 3.6e6 * build)}-${build}`)
  const artifact = { groupId: 'com.acme', artifactId: `m${module}`, className: 'Module', version }
  return filesOf(artifact).map(([path, bytes]) => [path.replace(`-${version}`, `-${name}`), bytes])
}

/** Stores the old builds as `aether import` does. */
async function fill(node: YearNode): Promise<void> {
  for (const module of range(MODULES)) {
    const version = module % 2 === 0 ? VERSION : '1.0-SNAPSHOT'
    for (let first = 0; first < oldBuilds; first += BUILDS_PER_BATCH) {
      const builds = range(Math.min(BUILDS_PER_BATCH, oldBuilds - first))
      const batch = builds.flatMap((at) => buildOf(module, version, 1 + first + at))
      const head = batch.map(([path, { length }]) => {
        return { repository: 'snapshots', path, sizeBytes: length, headers: {} }
      })
      const line = Buffer.from(`${JSON.stringify({ files: head })}\n`)
      const body = Buffer.concat([line, ...batch.map(([, bytes]) => bytes)])
      const { outcomes } = JSON.parse(`${await node.send('PUT', '/api/v1/import/files', body)}`)
      if (outcomes.includes('skipped')) throw new Error('the node skipped files of the import')
    }
  }
}

async function read(node: YearNode, count: number): Promise<void> {
  await concurrently(range(count), REQUESTS_AT_ONCE, async (at) => {
    await node.send(
      'GET',
      `/repository/public/com/acme/m${at % MODULES}/${VERSION}/maven-metadata.xml`,
    )
  })
}

/** Deploys a build of every module as Maven does. */
async function deploy(node: YearNode, build: number): Promise<void> {
  await concurrently(range(MODULES), REQUESTS_AT_ONCE, async (module) => {
    for (const [path, bytes] of buildOf(module, VERSION, build)) {
      await node.send('PUT', `/repository/snapshots/${path}`, bytes)
    }
    for (const directory of [`${base(module)}/${VERSION}`, base(module)]) {
      const path = `${directory}/maven-metadata.xml`
      await node.send('PUT', path, await node.send('GET', path))
    }
  })
}

/**
 * `npm run bench -- archives`: how long reading twenty real artifacts takes beside unpacking all
 * their levels, and what it does to deploys. Exit code 1 when a bar is missed, 2 when the machine
 * lacks something.
 */
import { spawnSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { Agent } from 'node:http'
import { basename, join } from 'node:path'
import { parseArgs } from 'node:util'
import { readLocalJar } from '../../../src/cli/input/local-jar.ts'
import { packTar } from '../../maven/advisories/archive/fixture.ts'
import { startAether } from './aether.ts'
import { alternate, FLAGS, type Outcome, type Running, runBench } from './bench.ts'
import { describeMachine } from './machine.ts'
import { DOWNLOADS, realArtifacts } from './real-artifacts.ts'
import { round, spreadOf, table, verdict } from './report.ts'
import { type Server, sendBy } from './server.ts'

const READ_RATIO_MAX = 2

/** A tenth is allowed for the noise between two series of deploys. */
const DEPLOY_RATIO_MAX = 1.1
const DEPLOYS = 200

const { values: flags } = parseArgs({ options: FLAGS })
const pairs = flags.quick ? 1 : 3
const agent = new Agent({ keepAlive: true })
const send = sendBy(agent)

process.exitCode = await runBench({
  flags,
  packages: { mvn: 'maven', unzip: 'unzip' },
  machine: describeMachine,
  measure,
})

async function measure(scratch: string, running: Running): Promise<Outcome> {
  const files = realArtifacts().map(({ path }) => join(DOWNLOADS, path))
  const reads = []
  for (const file of files) {
    const { archives } = (await readLocalJar(file)).value
    const times = await alternate(
      pairs,
      () => msOf(() => readLocalJar(file)),
      () => unpackMs(file, archives),
    )
    const [ours, theirs] = ['ours', 'theirs'].map(
      (side) => spreadOf(times.map((it) => it[side])).median,
    )
    reads.push({ name: basename(file), ours, theirs })
  }
  // A node keeps its administrator's token there.
  process.env['XDG_CONFIG_HOME'] = scratch
  const node = await startAether({ directory: scratch, core: 'any' })
  running.push({ close: async () => agent.destroy() }, { close: () => node.stop() })
  const deploys = await measureDeploys(
    node,
    readFileSync(files.find((it) => it.includes('zipkin'))),
  )
  const [ours, theirs] = ['ours', 'theirs'].map((side) =>
    reads.reduce((sum, it) => sum + it[side], 0),
  )
  const rows = [...reads, { name: 'all', ours, theirs }].map((it) => [
    it.name,
    ...[it.ours, it.theirs, it.ours / it.theirs].map(round),
  ])
  const isFast = reads.every((it) => it.ours <= READ_RATIO_MAX * it.theirs)
  const isUnhindered = deploys.beside.medianMs <= DEPLOY_RATIO_MAX * deploys.alone.medianMs
  const shown = ({ medianMs, p99Ms }) =>
    `${round(medianMs)} ms (99th percentile ${round(p99Ms)} ms)`
  const lines = [
    table(['', 'read, ms', 'unpacked, ms', 'ratio'], rows),
    `Each within ${READ_RATIO_MAX} times: ${verdict(isFast)}`,
    `A deploy alone: ${shown(deploys.alone)}. Beside a scan: ${shown(deploys.beside)}.`,
    `No slower: ${verdict(isUnhindered)}`,
  ]
  return { passed: isFast && isUnhindered, text: lines.join('\n'), report: { reads, deploys } }
}

async function msOf(work: () => unknown): Promise<number> {
  const startMs = performance.now()
  await work()
  return performance.now() - startMs
}

/** With `unzip` and `tar`, into memory, so that no disk slows them. */
async function unpackMs(file: string, archives): Promise<number> {
  const root = mkdtempSync('/dev/shm/aether-bench-')
  const folders = new Map<string, string>()
  const ms = await msOf(() => {
    for (const { path } of archives) {
      const from =
        path.length === 0 ? file : join(folders.get(path.slice(0, -1).join()), path.at(-1))
      const cwd = mkdtempSync(join(root, 'level-'))
      folders.set(path.join(), cwd)
      const [program, option] = /\.t(?:ar|gz)/.test(from) ? ['tar', '-xf'] : ['unzip', '-qo']
      spawnSync(program, [option, from], { cwd, stdio: 'ignore' })
    }
  })
  rmSync(root, { recursive: true })
  return ms
}

/** Deploys files of 100 KB one after the other, alone and while the node reads a large file. */
async function measureDeploys(node: Server, large: Buffer) {
  let version = 0
  const put = (name: string, body: Buffer) =>
    send(node, 'PUT', `/repository/releases/g/${name}/${++version}/${name}-${version}.bin`, body)
  const untilIndexed = async () => {
    for (let isBehind = true; isBehind;) {
      const { coverage, isIndexing } = JSON.parse(
        await send(node, 'GET', '/api/v1/affected?target=g:a'),
      )
      isBehind = isIndexing || coverage.notIndexed > 0
    }
  }
  const series = async (isScanning?: () => boolean) => {
    const times = []
    while (times.length < DEPLOYS && isScanning?.() !== false) {
      const body = randomBytes(100_000)
      times.push(await msOf(() => put('small', body)))
    }
    await untilIndexed()
    return times
  }
  const besideScan = async () => {
    await put('large', packTar({ large, unique: `${version}` }))
    let isScanning = true
    const scan = send(node, 'GET', `/api/v1/artifacts/g:large/versions/${version}/contents`).then(
      () => {
        isScanning = false
      },
    )
    const [times] = await Promise.all([series(() => isScanning), scan])
    return times
  }
  await series()
  const measured = await alternate(2 * pairs, besideScan, () => series())
  const [beside, alone] = ['ours', 'theirs'].map((side) => {
    const times = measured.flatMap((it) => it[side]).sort((a, b) => a - b)
    return {
      count: times.length,
      medianMs: spreadOf(times).median,
      p99Ms: times[Math.floor(times.length * 0.99)],
    }
  })
  return { beside, alone }
}

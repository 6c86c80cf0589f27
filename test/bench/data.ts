/**
 * `npm run bench:data`: a backup of one node beside `rsync` of the same files, its memory, and a
 * second backup without changes. `--size 500MB` instead of 5 GB; the disk needs four times that.
 * Exit code 1 when a bar is missed, 2 when the machine lacks something.
 */
import { execFileSync } from 'node:child_process'
import { createCipheriv, randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { text } from 'node:stream/consumers'
import { parseArgs } from 'node:util'
import { concurrently } from '../../src/base/concurrently.ts'
import { parseBytes, showBytes } from '../../src/base/quantity.ts'
import { LAUNCHER, startAether } from './aether.ts'
import { FLAGS, type Outcome, type Running, runBench } from './bench.ts'
import { measureMap } from './data-map.ts'
import { describeMachine } from './machine.ts'
import { PinnedProcess } from './process.ts'
import { round, table } from './report.ts'
import { type Server, store, verify } from './server.ts'

/** The jars of ten versions in turn. Each has a POM beside it, which lies in the map. */
const JAR_BYTES = [12e3, 30e3, 60e3, 120e3, 250e3, 500e3, 1e6, 2e6, 6e6, 20e6]
const POM_BYTES = 4_000

const RSYNC_RATIO_MIN = 0.5
const EXTRA_MB_MAX = 100
const SECOND_RATIO_MAX = 0.1

const { values: flags } = parseArgs({ options: { ...FLAGS, size: { type: 'string' } } })
const sizeBytes = parseBytes(flags.size ?? (flags.quick ? '300MB' : '5GB')) ?? 0

process.exitCode = await runBench({
  flags,
  packages: { rsync: 'rsync' },
  lack: () => (sizeBytes === 0 ? '--size takes an amount such as 500MB' : undefined),
  machine: describeMachine,
  measure: async (scratch, running) => {
    const backup = await measure(scratch, running)
    const map = await measureMap(scratch, Math.max(sizeBytes / 5, 200e6))
    const report = { ...backup.report, map: map.report }
    return { passed: backup.passed && map.passed, text: `${backup.text}\n${map.text}`, report }
  },
})

async function measure(scratch: string, running: Running): Promise<Outcome> {
  // The node keeps its administrator's token there, and the commands their key.
  process.env['XDG_CONFIG_HOME'] = scratch
  const start = async (name: string) => {
    const directory = join(scratch, name)
    mkdirSync(directory, { recursive: true })
    const nodeFlags = flags['node-flag']
    const node = await startAether({ directory, requestLog: false, core: 'any', nodeFlags })
    running.push({ close: () => node.stop() })
    return node
  }
  const [files, copy, backup] = ['files', 'copy', 'backup'].map((name) => join(scratch, name))
  const node = await start('node')
  const paths = await fill(node, files!)

  // A backup is synced when the command ends, so the copy has to be too.
  const rsync = await run(['sh', '-c', 'rsync -a "$0/" "$1" && sync -f "$1"', files!, copy!])
  rmSync(copy!, { recursive: true })
  const aether = (server: Server, ...args: string[]) =>
    run([process.execPath, LAUNCHER, '--server', server.origin, ...args])
  const idle = await aether(node, 'token', 'list')
  const before = node.process.residentBytes()
  node.process.resetResidentPeak()
  const first = await aether(node, 'backup', 'create', backup!)
  const nodeMB = (node.process.residentPeakBytes() - before) / 1e6
  const commandMB = (first.peakBytes - idle.peakBytes) / 1e6
  const second = await aether(node, 'backup', 'create', backup!)
  const verified = await aether(node, 'backup', 'verify', backup!)
  await node.stop()
  rmSync(join(scratch, 'node'), { recursive: true })

  const target = await start('target')
  const restored = await aether(target, 'backup', 'restore', backup!)
  for (const path of paths) await verify(target, path, readFileSync(join(files!, path)))

  const rate = rsync.seconds / first.seconds
  const again = second.seconds / first.seconds
  const extraMB = nodeMB + commandMB
  const parts = `node ${round(nodeMB)} MB, command ${round(commandMB)} MB`
  const bars = [
    ['rate of the first backup, against rsync', rate, '×', rate >= RSYNC_RATIO_MIN, '≥ 0.5×'],
    [`extra memory: ${parts}`, extraMB, ' MB', extraMB <= EXTRA_MB_MAX, '≤ 100 MB'],
    [
      'time of the second backup, against the first',
      again,
      '×',
      again < SECOND_RATIO_MAX,
      '< 0.1×',
    ],
  ] as const
  const times = { rsync, 'first backup': first, 'second backup': second, verified, restored }
  const tables = [
    table(
      [`${showBytes(sizeBytes)} in ${paths.length} files`, 'time'],
      Object.entries(times).map(([name, { seconds }]) => [name, `${seconds.toFixed(2)} s`]),
    ),
    table(
      ['figure', 'measured', 'bar', ''],
      bars.map(([name, value, unit, isMet, bar]) => {
        const shown = unit === '×' ? value.toFixed(2) : round(value)
        return [name, `${shown}${unit}`, bar, isMet ? 'ok' : 'missed']
      }),
    ),
  ]
  return {
    passed: bars.every(([, , , isMet]) => isMet),
    text: `\n${tables.join('\n')}`,
    report: { sizeBytes, files: paths.length, times, rate, again, nodeMB, commandMB },
  }
}

/** Deploys random files, writes the same below `directory`, and returns their paths. */
async function fill(node: Server, directory: string): Promise<string[]> {
  const sizes = new Map<string, number>()
  for (let at = 0, totalBytes = 0; totalBytes < sizeBytes; at++) {
    const [artifact, version] = [`lib${Math.floor(at / 10)}`, at % 10]
    const stem = `/repository/releases/com/acme/${artifact}/${version}/${artifact}-${version}`
    sizes.set(`${stem}.jar`, JAR_BYTES[version]!).set(`${stem}.pom`, POM_BYTES)
    totalBytes += JAR_BYTES[version]! + POM_BYTES
  }
  await concurrently(sizes, 4, async ([path, size]) => {
    const random = createCipheriv('aes-128-ctr', randomBytes(16), randomBytes(16))
    const bytes = random.update(Buffer.alloc(size))
    await store(node, path, bytes)
    mkdirSync(dirname(join(directory, path)), { recursive: true })
    writeFileSync(join(directory, path), bytes)
  })
  return [...sizes.keys()]
}

/** Runs a command to its end, after everything before it has reached the disk. */
async function run(command: readonly string[]) {
  execFileSync('sync')
  const startMs = performance.now()
  const program = new PinnedProcess(command, { stderr: 'pipe' })
  const errors = text(program.child.stderr!)
  let peakBytes = 0
  const sampler = setInterval(() => {
    try {
      peakBytes = Math.max(peakBytes, program.residentPeakBytes() || 0)
    } catch {
      // It has just ended.
    }
  }, 20)
  const [code] = await once(program.child, 'exit')
  clearInterval(sampler)
  if (code !== 0) throw new Error(`${command.join(' ')} has failed: ${await errors}`)
  return { seconds: (performance.now() - startMs) / 1_000, peakBytes }
}

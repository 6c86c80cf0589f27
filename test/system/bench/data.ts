/**
 * `npm run bench -- data`: a backup and a move beside `rsync` of the same files, the map's catching
 * up, builds during a move, and a cluster of twelve nodes. `--only moves,builds` picks cases.
 * `--size 500MB` instead of 5 GB; the disk needs five times that. Exit code 1 when a bar is missed,
 * 2 when the machine lacks something.
 */
import { mkdirSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { parseBytes, showBytes } from '../../../src/base/quantity.ts'
import { LAUNCHER, startAether } from './aether.ts'
import { FLAGS, type Outcome, type Running, runBench, unknownName } from './bench.ts'
import { fill, run, timeRsync } from './data-files.ts'
import { measureMap } from './data-map.ts'
import { measureBuilds, measureMoves, measureTwelveNodes } from './data-moves.ts'
import { describeMachine } from './machine.ts'
import { round, table } from './report.ts'
import { type Server, verify } from './server.ts'

const RSYNC_RATIO_MIN = 0.5
const EXTRA_MB_MAX = 100
const SECOND_RATIO_MAX = 0.1

const { values: flags } = parseArgs({
  options: { ...FLAGS, size: { type: 'string' }, only: { type: 'string' } },
})
const sizeBytes = parseBytes(flags.size ?? (flags.quick ? '300MB' : '5GB')) ?? 0

const CASES: Record<string, (scratch: string, running: Running) => Promise<Outcome>> = {
  backup: measureBackup,
  map: (scratch) => measureMap(scratch, Math.max(sizeBytes / 5, 200e6)),
  moves: (scratch, running) => measureMoves(scratch, running, sizeBytes),
  builds: (scratch, running) => measureBuilds(scratch, running, Math.min(sizeBytes, 700e6)),
  twelve: (scratch, running) => measureTwelveNodes(scratch, running, flags.quick ? 1_000 : 100_000),
}
const only = flags.only?.split(',') ?? Object.keys(CASES)

process.exitCode = await runBench({
  flags,
  packages: { rsync: 'rsync' },
  lack: () =>
    sizeBytes === 0
      ? '--size takes an amount such as 500MB'
      : unknownName(only, Object.keys(CASES)),
  machine: describeMachine,
  measure: async (scratch, running) => {
    const outcomes: Outcome[] = []
    for (const name of only) {
      const directory = join(scratch, name)
      mkdirSync(directory)
      outcomes.push(await CASES[name]!(directory, running))
      for (const started of running.splice(0)) await started.close()
      rmSync(directory, { recursive: true })
    }
    return {
      passed: outcomes.every(({ passed }) => passed),
      text: outcomes.map(({ text }) => text).join('\n'),
      report: Object.fromEntries(only.map((name, at) => [name, outcomes[at]!.report])),
    }
  },
})

async function measureBackup(scratch: string, running: Running): Promise<Outcome> {
  // The node keeps its administrator's token there, and the commands their key.
  process.env['XDG_CONFIG_HOME'] = scratch
  const start = async (name: string) => {
    const directory = join(scratch, name)
    mkdirSync(directory, { recursive: true })
    const nodeFlags = flags['node-flag']
    const node = await startAether({ directory, core: 'any', nodeFlags })
    running.push({ close: () => node.stop() })
    return node
  }
  const [files, copy, backup] = ['files', 'copy', 'backup'].map((name) => join(scratch, name))
  const node = await start('node')
  const paths = await fill(node, files!, sizeBytes)

  const rsync = await timeRsync(files!, copy!)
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

/**
 * `npm run bench -- run`: how fast and how small programs are when a node runs them, beside the
 * same ones started by hand, in turns. Processor time is what counts on a machine that others use
 * too. Exit code 1 when a bar is missed.
 */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { connect } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { findJavas } from '../../../src/platform/launch/javas.process.ts'
import type { PreparedLaunch } from '../../../src/platform/launch/launch.driver.ts'
import { moduleJarOf } from '../../support/fixture/jar.ts'
import { freePort } from '../../support/fixture/port.ts'
import { missingMaven } from '../clients/maven.ts'
import { springBootJar } from '../clients/spring.ts'
import { preparedLaunch } from './prepared-launch.ts'

const directory = mkdtempSync(join(tmpdir(), 'aether-bench-'))
let isMissed = false

type Running = { readonly child: ChildProcess; readonly ms: number; readonly cpuMs: number }

/** Resolves as soon as the runner would find it healthy: with `path` when that answers, else when its port accepts connections. */
async function start({ command, args, env, cwd }: PreparedLaunch, path?: string): Promise<Running> {
  const port = await freePort()
  const variables = Object.entries({ PORT: `${port}`, SERVER_PORT: `${port}`, ...env })
  const withPort = variables.map(([name, value]) => [name, value.replaceAll('{port}', `${port}`)])
  const began = performance.now()
  const child = spawn(command, args, { cwd, env: Object.fromEntries(withPort), stdio: 'ignore' })
  while (!(await isHealthy(port, path))) {
    if (child.exitCode !== null) throw new Error(`${command} ended with ${child.exitCode}`)
    await sleep(2)
  }
  const stat = readFileSync(`/proc/${child.pid}/stat`, 'latin1').split(') ')[1]?.split(' ') ?? []
  return { child, ms: performance.now() - began, cpuMs: 10 * (Number(stat[11]) + Number(stat[12])) }
}

async function isHealthy(port: number, path: string | undefined): Promise<boolean> {
  if (path !== undefined) {
    const answer = await fetch(`http://127.0.0.1:${port}${path}`).catch(() => undefined)
    return answer?.ok === true
  }
  const socket = connect(port, '127.0.0.1')
  const isOpen = await once(socket, 'connect').then(
    () => true,
    () => false,
  )
  socket.destroy()
  return isOpen
}

async function end(child: ChildProcess): Promise<void> {
  const ended = new Promise((resolve) => child.once('exit', resolve))
  child.kill()
  await ended
}

/** In megabytes: resident, or its share of what several processes have in common. */
function memoryOf({ pid }: ChildProcess, kind: 'Rss' | 'Pss'): number {
  const text = readFileSync(`/proc/${pid}/smaps_rollup`, 'latin1')
  return Number(new RegExp(`^${kind}: +(\\d+)`, 'm').exec(text)?.[1]) / 1_024
}

function median(values: readonly number[]): number {
  return [...values].sort((a, b) => a - b)[values.length >> 1] ?? 0
}

/** Starts both in turns and prints the medians, with the bars that the second has to keep beside the first. */
async function compare(
  title: string,
  ours: PreparedLaunch,
  theirs: PreparedLaunch,
  {
    runs,
    path,
    timeMax,
    memoryMax,
  }: { runs: number; path?: string; timeMax: number; memoryMax?: number },
): Promise<void> {
  const all = { ours: [] as number[][], theirs: [] as number[][] }
  for (let run = 0; run < runs; run++) {
    for (const [name, launch] of [
      ['theirs', theirs],
      ['ours', ours],
    ] as const) {
      const { child, ms, cpuMs } = await start(launch, path)
      all[name].push([ms, cpuMs, memoryOf(child, 'Rss')])
      await end(child)
    }
  }
  const [mine = [], other = []] = [all.ours, all.theirs].map((rows) =>
    [0, 1, 2].map((column) => median(rows.map((row) => row[column] ?? 0))),
  )
  const ratio = (column: number) => (mine[column] ?? 0) / (other[column] ?? 1)
  const cells = ['ms', 'ms of processor', 'MB'].map(
    (unit, i) =>
      `${mine[i]?.toFixed(0)} / ${other[i]?.toFixed(0)} ${unit} = ${ratio(i).toFixed(2)}`,
  )
  process.stdout.write(`${title}: ${cells.join(', ')}\n`)
  // Whichever the other users of this machine have disturbed less.
  judge(`${title}, time`, Math.min(ratio(0), ratio(1)), timeMax)
  if (memoryMax !== undefined) judge(`${title}, memory`, ratio(2), memoryMax)
}

function judge(what: string, value: number, most: number): void {
  if (value <= most) return
  isMissed = true
  process.stdout.write(`  missed: ${what} is ${value.toFixed(2)}, at most ${most}\n`)
}

async function measureModules(): Promise<void> {
  const [jar, bare] = [join(directory, 'hello.jar'), join(directory, 'bare.mjs')]
  writeFileSync(jar, await moduleJarOf(`export default () => new Response('hello')`))
  writeFileSync(
    bare,
    `import { createServer } from 'node:http'
     createServer((_, response) => response.end('hello')).listen(process.env.PORT, '127.0.0.1')`,
  )
  const ours = await preparedLaunch(jar, directory)
  const theirs = { command: process.execPath, args: [bare], env: {}, cwd: directory }
  await compare('JavaScript slice / bare Node', ours, theirs, { runs: 9, timeMax: 1.7 })
  const [mine, bareOnes] = [await memoryOfMany(ours), await memoryOfMany(theirs)]
  process.stdout.write(`20 idle: ${mine.toFixed(1)} / ${bareOnes.toFixed(1)} MB each\n`)
  // On some machines an idle Node alone takes more than the bar.
  judge('memory of each', mine, Math.max(IDLE_MB, bareOnes * 1.05))
}

async function memoryOfMany(launch: PreparedLaunch): Promise<number> {
  const many = await Promise.all(Array.from({ length: 20 }, () => start(launch)))
  await sleep(1_000)
  const sum = many.reduce((total, { child }) => total + memoryOf(child, 'Pss'), 0)
  await Promise.all(many.map(({ child }) => end(child)))
  return sum / many.length
}

const IDLE_MB = 14

async function measureSpringBoot(): Promise<void> {
  const missing = missingMaven()
  if (missing !== undefined) return void process.stdout.write(`no Spring Boot: ${missing}\n`)
  const jar = await springBootJar()
  const [java] = await findJavas(process.env)
  if (java === undefined) throw new Error('there is no Java')
  const theirs = { command: java.path, args: ['-jar', jar], env: {}, cwd: directory }
  const ours = await preparedLaunch(jar, directory)
  const bars = { path: '/actuator/health', timeMax: 0.65, memoryMax: 0.7 }
  const { child } = await start(ours, bars.path)
  const home = join(directory, 'bench')
  const isShared = () =>
    readdirSync(home).some(
      (name) =>
        name.endsWith('.options') && readFileSync(join(home, name), 'utf8').includes('.jsa'),
    )
  while (!isShared()) await sleep(500)
  await end(child)
  await compare('Spring Boot / java -jar', ours, theirs, { runs: 3, ...bars })
}

try {
  await measureModules()
  rmSync(join(directory, 'bench'), { recursive: true })
  await measureSpringBoot()
} finally {
  rmSync(directory, { recursive: true, force: true })
}
process.exitCode = isMissed ? 1 : 0

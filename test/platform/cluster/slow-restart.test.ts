/** The order system during a rolling restart in which each node is away for 15 seconds. */
import { cpSync, mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { afterAll, beforeAll, expect, onTestFailed, test } from 'vitest'
import { VERSION } from '../../../src/base/program-version.disk.ts'
import { compile, LIBRARY_JAR, sliceFiles } from '../../java/fixture.ts'
import { sendRequest } from '../../support/fixture/cluster.ts'
import { PREVIOUS_RELEASE, unpackReleasedProgram } from '../../support/fixture/released.ts'
import { rounds } from '../../support/fixture/seed.ts'
import { temporaryDirectory } from '../../support/fixture/server.ts'
import { NODES, Site } from './site.ts'

const ROOT = join(import.meta.dirname, '../../..')
const AWAY_MS = 15_000

const directory = temporaryDirectory()
const SLOW = join(directory, 'slow')

/** Stopping, reconnecting and loading the repository take the rest of `AWAY_MS`, and a little more. */
const SILENT_MS = 13_000

/**
 * The program, which listens no sooner than `SILENT_MS` after its start. A pause before the start
 * would add to the start's own time, and exceed the instances' lease on a slow machine.
 */
const LAUNCHER = `import { existsSync } from 'node:fs'
import { Server } from 'node:net'
if (existsSync('${SLOW}') && !process.argv.includes('--check')) {
  const { listen } = Server.prototype
  Server.prototype.listen = function (...args) {
    setTimeout(() => listen.apply(this, args), Math.max(0, ${SILENT_MS} - performance.now()))
    return this
  }
}
await import('${join(ROOT, 'bin/aether.mjs')}')`

const site = new Site()
let cwd: string

async function succeed(...args: string[]): Promise<string> {
  const { exitCode, stdout, stderr } = await site.run(args, { cwd })
  expect(exitCode, stdout + stderr).toBe(0)
  return stdout
}

beforeAll(async () => {
  mkdirSync(join(directory, 'bin'))
  writeFileSync(join(directory, 'bin/aether.mjs'), LAUNCHER)
  await site.start(NODES, () => join(directory, 'bin/aether.mjs'))
  for (const path of ['lib', 'node_modules', 'tsconfig.json']) {
    symlinkSync(join(ROOT, path), join(site.directory, path))
  }
  cwd = join(site.directory, 'examples/order-system')
  cpSync(join(ROOT, 'examples/order-system'), cwd, { recursive: true })
  await succeed('slice', 'build')
  await succeed('deploy', 'inventory-1.0.0.jar', 'get-order-status-1.0.0.jar')
  await succeed('infra', 'install', 'caching')
}, 600_000)

afterAll(() => site.close())

/** Deploys `place-order`, built with a version of the library, and applies the blueprint. */
async function applyWith(version: string): Promise<void> {
  let library = LIBRARY_JAR
  if (version !== VERSION) {
    const base = join(
      unpackReleasedProgram(version, directory),
      `lib/maven/aether-slice-${version}`,
    )
    library = `${base}.jar`
    await succeed('deploy', library, '--pom', `${base}.pom`)
  }
  const classes = temporaryDirectory()
  compile(join(cwd, 'place-order/src/main/java/com/acme/orders'), classes, library)
  const attribute = 'Slice-Class: com.acme.orders.PlaceOrder'
  const { jar, pom } = await sliceFiles('place-order', classes, attribute, version)
  writeFileSync(join(cwd, 'app.jar'), jar)
  writeFileSync(join(cwd, 'app.pom'), pom.replace('>1.0<', `>${version}-1<`))
  await succeed('deploy', 'app.jar', '--pom', 'app.pom')
  const blueprint = readFileSync(join(cwd, 'order-system.toml'), 'utf8')
  writeFileSync(
    join(cwd, 'a.toml'),
    blueprint
      .replace('order:1.0.0', `order:${version}-1`)
      .replace('[slices]', 'min_healthy_time = 0\n$&'),
  )
  await succeed('blueprint', 'apply', 'a.toml')
}

/** Resolves with the time from the node's first refused request until it is ready again. */
async function measureAbsence(id: string, isOver: () => boolean): Promise<number> {
  let goneMs: number | undefined
  for (let isLast = false; !isLast; await sleep(100)) {
    isLast = isOver()
    const answer = await sendRequest(`${site.arena.node(id).origin}/health/ready`).catch(
      () => undefined,
    )
    if (answer === undefined) goneMs ??= performance.now()
    else if (goneMs !== undefined && answer.status === 200) return performance.now() - goneMs
  }
  return 0
}

test.each(rounds([VERSION], [PREVIOUS_RELEASE, VERSION]))(
  'no order fails with the library of %s',
  async (version) => {
    onTestFailed(() => console.error(site.complaints()))
    rmSync(SLOW, { force: true })
    await applyWith(version)
    writeFileSync(SLOW, '')
    const failures: string[] = []
    let count = 0
    let isOver = false
    const customers = NODES.map(async (id) => {
      while (!isOver) {
        const { status, body } = await sendRequest(`${site.router(id)}/api/orders`, {
          method: 'POST',
          headers: { 'Content-Type': 'application/json' },
          body: JSON.stringify({ item: `${id} ${count++ % 20}` }),
          timeoutMs: 60_000,
        }).catch(({ message }: Error) => ({ status: 0, body: message }))
        if (status !== 200) failures.push(`${new Date().toISOString()} ${id}: ${status} ${body}`)
        await sleep(20)
      }
    })
    const absences = Promise.all(NODES.map((id) => measureAbsence(id, () => isOver)))
    try {
      await succeed('cluster', 'rolling-restart')
    } finally {
      isOver = true
      await Promise.all(customers)
    }
    const awayMs = await absences
    console.log(`${count} orders, and nodes away for ${awayMs.map(Math.round)} ms`)
    expect(Math.min(...awayMs)).toBeGreaterThanOrEqual(AWAY_MS)
    expect(failures, failures.length > 0 ? await succeed('logs', 'order-system') : '').toEqual([])
    expect(count).toBeGreaterThan(100)
  },
  600_000,
)

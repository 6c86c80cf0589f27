import { hash } from 'node:crypto'
import { readdirSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { pino } from 'pino'
import { expect, onTestFinished, test } from 'vitest'
import { readConfig } from '../../../../src/node/config/config.ts'
import { openNode } from '../../../../src/node/node.ts'
import { chunkFile, flipByte } from '../../../support/fixture/damage.ts'
import { temporaryDirectory } from '../../../support/fixture/server.ts'
import { seededBytes } from '../../../support/twin/random.ts'
import { aether } from '../../fixture.ts'

const FILES = {
  'releases/com/acme/app/1.0/app-1.0.jar': Buffer.from(seededBytes(1, 100_000)),
  'releases/com/acme/lib/1.0/lib-1.0.jar': Buffer.from(seededBytes(2, 100_000)),
  'releases/com/acme/small/1.0/small-1.0.jar': Buffer.from(seededBytes(3, 5_000)),
}
const [APP, LIB, SMALL] = Object.keys(FILES)
const PATIENT = { timeout: 20_000 }

/** A single node with the three files. */
async function openFilled() {
  const data = temporaryDirectory()
  const warnings: string[] = []
  const logger = pino({ level: 'warn' }, { write: (line) => warnings.push(line) })
  const config = readConfig(
    { data, port: 0 },
    { AETHER_STOP_DELAY_SECONDS: '0', AETHER_REQUIRE_TOKENS: 'false' },
  ).value
  let node = await openNode({ config, logger })
  onTestFinished(() => node.close())
  const { freshToken } = await node.ready
  const url = (path: string) => `${node.url}/repository/${path}`
  const fixture = {
    data,
    warnings,
    chunkOf: (path: string) => chunkFile(data, hash('sha256', FILES[path])),
    run: (...args) => aether([...args, '--server', node.url, '--token', freshToken]),
    runAnonymously: (...args) => aether([...args, '--server', node.url]),
    put: async (path, body = FILES[path]) =>
      (await fetch(url(path), { method: 'PUT', body })).status,
    async isReadable(path: string) {
      const bytes = await fetch(url(path))
        .then((answer) => answer.arrayBuffer())
        .catch(() => new ArrayBuffer(0))
      return FILES[path].equals(Buffer.from(bytes))
    },
    metrics: async () => (await fetch(`${node.url}/metrics`)).text(),
    status: async () => (await fixture.run('cluster', 'status')).stdout,
    async restart() {
      await node.close()
      node = await openNode({ config, logger })
      await node.ready
    },
  }
  for (const path of Object.keys(FILES)) expect(await fixture.put(path)).toBe(201)
  return fixture
}

test('damage that a download meets shows in log, metrics and status, also after a restart', async () => {
  const node = await openFilled()
  flipByte(node.chunkOf(APP), 50_000)
  expect(await node.isReadable(APP)).toBe(false)
  await expect.poll(node.status, PATIENT).toContain(`\n  ${APP}\n`)
  expect(await node.status()).toMatch(
    /^strength: NOT FULL, node-1 .*\b1 chunk\nchunks: 1 chunk .*NO /m,
  )
  expect(node.warnings.join('')).toMatch(/damaged.*aether verify/)
  const metrics = (await node.metrics()).split('\n')
  expect(metrics).toContain('aether_chunks_damaged 1')
  expect(metrics).toContain('aether_chunks_missing 1')
  expect(metrics).toContain('aether_chunks_lacking_copies{copies="0"} 1')

  await node.restart()
  await expect.poll(node.status, PATIENT).toContain(APP)
  expect(await node.put(APP)).toBeLessThan(300)
  expect(await node.isReadable(APP)).toBe(true)
  await expect.poll(node.status, PATIENT).toContain('strength: full')
})

test('verify names what nobody has read, and deploying the same bytes repairs it', async () => {
  const node = await openFilled()
  const intact = await node.run('verify', '--json')
  expect([intact.exitCode, JSON.parse(intact.stdout)]).toMatchObject([
    0,
    { isIntact: true, nodes: [{ check: { repairedRecords: 0, repairedChunks: 0 } }] },
  ])
  await node.restart()
  flipByte(node.chunkOf(APP), 7)
  rmSync(node.chunkOf(LIB))
  for (const name of readdirSync(join(node.data, 'values'))) {
    const path = join(node.data, 'values', name)
    const start = readFileSync(path).indexOf(FILES[SMALL].subarray(0, 64))
    if (start >= 0) flipByte(path, start)
  }
  const { exitCode, stdout } = await node.run('verify', '--json')
  expect(exitCode).toBe(1)
  expect(JSON.parse(stdout)).toMatchObject({
    isIntact: false,
    nodes: [{ node: 'node-1', check: { state: 'done', missingChunks: 2, damagedRecords: 1 } }],
    unreadable: { files: [APP, LIB, SMALL], others: [] },
  })

  // Its metadata completes a version, which can then no longer be replaced.
  const metadata = `<metadata><groupId>com.acme</groupId><artifactId>app</artifactId>
    <versioning><release>1.0</release><versions><version>1.0</version></versions></versioning></metadata>`
  await node.put('releases/com/acme/app/maven-metadata.xml', metadata)
  expect(await node.put(APP, FILES[LIB].toReversed())).toBe(409)
  for (const path of [APP, LIB, SMALL]) {
    expect(await node.put(path)).toBeLessThan(300)
    expect(await node.isReadable(path)).toBe(true)
  }
  expect((await node.run('verify')).exitCode).toBe(0)
})

test('only administrators may verify', async () => {
  const node = await openFilled()
  const { stdout } = await node.run('token', 'create', 'ci', '--role', 'deploy', '--json')
  const { token } = JSON.parse(stdout)
  const refused = await node.runAnonymously('verify', '--token', token)
  expect(refused).toMatchObject({ exitCode: 1, stderr: expect.stringContaining('403') })
})

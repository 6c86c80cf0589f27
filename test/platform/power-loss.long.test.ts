import { hash } from 'node:crypto'
import { globSync, readFileSync, statSync, truncateSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { expect, test } from 'vitest'
import { writeDurably, writeDurablySync } from '../../src/base/durable-file.disk.ts'
import { killRunner } from '../../src/platform/runner/start.process.ts'
import { startServer, temporaryDirectory } from '../support/fixture/server.ts'
import { canMountImages, VolatileDisk } from '../support/fixture/volatile-disk.ts'
import { TeamNode } from './team-node.ts'

const WITH_IMAGES = { skip: !canMountImages }

/** Counts its starts in a file that only its user can read. */
const APPLICATION = `
  import { constants, openSync, readFileSync, writeSync } from 'node:fs'

  const path = process.env.DATA_DIR + '/starts'
  const flags = constants.O_WRONLY | constants.O_CREAT | constants.O_APPEND | constants.O_SYNC
  writeSync(openSync(path, flags, 0o600), '.')
  export default { fetch: () => new Response('starts: ' + readFileSync(path).length) }`

const BLUEPRINT = `
  requires = ["http-routing"]
  [slices."com.acme:app:1.0"]
  data = true
  [routing]
  "/app" = "app"`

test(
  'a durable file survives a power loss, and an ordinary file does not',
  WITH_IMAGES,
  async () => {
    const root = join(temporaryDirectory(), 'disk')
    using disk = new VolatileDisk(root)
    await writeDurably(join(root, 'a'), 'kept')
    writeDurablySync(join(root, 'b'), 'kept')
    writeFileSync(join(root, 'c'), 'lost')
    disk.losePower()
    const contents = ['a', 'b', 'c'].map((name) => readFileSync(join(root, name), 'utf8'))
    expect(contents).toEqual(['kept', 'kept', ''])
  },
)

test('a rollout survives a power loss, and empty files are repaired', WITH_IMAGES, async () => {
  const node = new TeamNode()
  const data = join(node.directory, 'data')
  using disk = new VolatileDisk(data)
  const filesOf = (...patterns) => globSync(patterns.map((pattern) => join(data, pattern)))
  const trustedFiles = () =>
    filesOf('jars/*.jar', 'instances/users.json', 'slices/*.json', 'slices/*/main.mjs')
  const response = () => node.get('/app').catch((error) => error.code)
  const kill = async () => {
    await node.server.kill()
    await killRunner(data)
  }
  const expectStarts = async (count) => {
    await expect.poll(response, { timeout: 120_000 }).toBe(`starts: ${count}`)
  }
  const restart = async () => {
    node.server = await startServer({ data, cwd: node.directory, port: node.server.port })
  }

  await node.start()
  await node.deploy('com.acme:app:1.0', APPLICATION)
  await node.apply('shop', BLUEPRINT)
  await expectStarts(1)
  await kill()
  const written = [...trustedFiles(), ...filesOf('jars/*/files/*.mjs')]
  disk.losePower()
  expect(written.length).toBeGreaterThanOrEqual(7)
  expect(written.filter((path) => statSync(path).size === 0)).toEqual([])
  for (const jar of filesOf('jars/*.jar')) {
    expect(hash('sha256', readFileSync(jar))).toBe(basename(jar, '.jar'))
  }
  await restart()
  await expectStarts(2)

  // What a power loss has left on nodes of 0.6.0.
  await kill()
  for (const path of trustedFiles()) truncateSync(path)
  await restart()
  await expectStarts(3)
  await kill()
})

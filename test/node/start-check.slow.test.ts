/** `start --check` compares the settings with the data directory and the machine. */
import { once } from 'node:events'
import { readdirSync, statSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:net'
import { devNull } from 'node:os'
import { join } from 'node:path'
import { beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { readConfig } from '../../src/node/config/config.ts'
import { checkStart } from '../../src/node/start-check.ts'
import { freePort } from '../support/fixture/port.ts'
import { type Server, startServer, temporaryDirectory } from '../support/fixture/server.ts'

const KEY = { AETHER_ENCRYPTION_KEY: 'a'.repeat(32) }
const OTHER_KEY = { AETHER_ENCRYPTION_KEY: 'b'.repeat(32) }

describe('the check of an encrypted node', { shuffle: false }, () => {
  let server: Server

  beforeAll(async () => {
    server = await startServer({ env: KEY, port: await freePort() })
  })

  async function check(env, flags = {}) {
    const { data, port } = server
    const config = readConfig({ config: devNull, data, port, ...flags }, env).value
    return (await checkStart(config, undefined)).warnings
  }

  const faultOf = (env, flags = {}) => check(env, flags).catch(({ code }) => code)

  async function occupy(port: number) {
    const listener = createServer().listen(port, '127.0.0.1')
    onTestFinished(() => void listener.close())
    await once(listener, 'listening')
    return listener.address().port
  }

  test('needs the key of the data while the node runs', async () => {
    await expect.poll(() => faultOf({}), { timeout: 30_000 }).toBe('settings-refused')
    expect(await faultOf(OTHER_KEY)).toBe('settings-refused')
    expect(await check(KEY)).toEqual([])
    const rotation = { ...OTHER_KEY, AETHER_PREVIOUS_ENCRYPTION_KEY: KEY.AETHER_ENCRYPTION_KEY }
    expect(await check(rotation)).toEqual([])
  })

  test("rejects another program's port, but only warns without data", async () => {
    const port = await occupy(0)
    expect(await faultOf(KEY, { port })).toBe('EADDRINUSE')
    const warnings = await check(KEY, { port, data: temporaryDirectory() })
    expect(warnings).toEqual([expect.stringContaining('EADDRINUSE')])
  })

  test('does the same for a stopped node, and changes no file', async () => {
    await server.stop()
    const files = () =>
      readdirSync(server.data, { recursive: true }).map((name) => [
        name,
        statSync(join(server.data, name)).mtimeMs,
      ])
    const before = files()
    expect(await faultOf(OTHER_KEY)).toBe('settings-refused')
    expect(await check(KEY)).toEqual([])
    await occupy(server.port)
    expect(await faultOf(KEY)).toBe('EADDRINUSE')
    expect(files()).toEqual(before)
  })

  test("a start ignores the files of macOS's Finder", async () => {
    for (const folder of ['values', 'chunks', 'consensus/log']) {
      writeFileSync(join(server.data, folder, '.DS_Store'), 'Bud1')
    }
    expect(await check(KEY)).toEqual([])
    await (await startServer({ env: KEY, data: server.data })).stop()
  })

  test('rejects a damaged control state', async () => {
    writeFileSync(join(server.data, 'consensus/snapshot'), 'damaged')
    expect(await faultOf(KEY)).toBe('data-damaged')
  })
})

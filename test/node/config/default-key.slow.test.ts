/** The key that `compose.yaml` has its node create. */
import { existsSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { readConfig } from '../../../src/node/config/config.ts'
import { createDefaultKey } from '../../../src/node/config/default-key.ts'
import { startNode } from '../../backup/fixture.ts'
import { startServer, temporaryDirectory } from '../../support/fixture/server.ts'

const COMPOSE = readFileSync(join(import.meta.dirname, '../../../compose.yaml'), 'utf8')
const [, VARIABLE] = /^ +(\w+): \/var\/lib\/aether-backup-key\/encryption.key$/m.exec(COMPOSE)
const NOTICE = 'an encryption key was created'

function keyVolume() {
  const file = join(temporaryDirectory(), 'encryption.key')
  return { file, env: { [VARIABLE]: file } }
}

const keyIdOf = async (node) => (await node.json('cluster', 'status')).keys.encryption.keyId

test('existing data gets a key, keeps it, and restores under another key', async () => {
  const { file, env } = keyVolume()
  const plain = await startNode()
  await plain.json('repo', 'add', 'vendor', '--type', 'hosted')
  const { data } = plain.server
  await plain.server.stop()
  const start = async () =>
    Object.assign(await startNode(plain.home, { data, env }), { token: plain.token })

  const first = await start()
  await expect.poll(() => keyIdOf(first)).toBeDefined()
  const keyId = await keyIdOf(first)
  await first.json('backup', 'create', 'out')
  await first.server.stop()
  const key = readFileSync(file, 'utf8')
  expect(statSync(file).mode & 0o777).toBe(0o600)
  expect(first.server.output.stderr).toContain(NOTICE)
  expect(first.server.output.stderr).not.toContain(key.trim())

  const second = await start()
  expect(await keyIdOf(second)).toBe(keyId)
  await second.server.stop()
  expect(second.server.output.stderr).not.toContain(NOTICE)

  const fresh = await startNode(plain.home, { env: keyVolume().env })
  await fresh.json('backup', 'restore', 'out')
  expect(JSON.stringify(await fresh.json('repo', 'list'))).toContain('vendor')

  // Nobody may be told to overwrite their copy with a key that does not fit.
  rmSync(file)
  const failure = await startServer({ data, env }).catch((error) => error.message)
  expect(failure).toContain(keyId)
  expect(failure).not.toContain(NOTICE)
})

test.each([
  ['a key file', (own) => `encryption_key_file = "${own}"`],
  ['a key', () => `encryption_key = "${'k'.repeat(32)}"`],
  [
    'a cluster',
    (own) =>
      `[cluster]\nname = "c"\nid = "a"\nadvertise = "127.0.0.1:8090"\nsecret_file = "${own}"`,
  ],
])('no key is created if the settings have %s', (_title, settings) => {
  const { file, env } = keyVolume()
  const [own, config] = ['own.key', 'aether.toml'].map((it) => join(temporaryDirectory(), it))
  writeFileSync(own, 'k'.repeat(32), { mode: 0o600 })
  writeFileSync(config, settings(own))
  const read = () => readConfig({ config, data: temporaryDirectory() }, env).value
  expect(createDefaultKey(read().given)).toBeUndefined()
  expect(existsSync(file)).toBe(false)
})

test('a configured key wins over the default key, as in a rotation', () => {
  const { file, env } = keyVolume()
  writeFileSync(file, 'd'.repeat(32))
  const own = { AETHER_ENCRYPTION_KEY: 'k'.repeat(32), AETHER_PREVIOUS_ENCRYPTION_KEY_FILE: file }
  const { encryptionKeys } = readConfig({ data: temporaryDirectory() }, { ...env, ...own }).value
  expect(`${encryptionKeys.current} ${encryptionKeys.previous}`).toMatch(/^k+ d+$/)
})

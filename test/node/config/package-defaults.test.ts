import {
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { join, resolve } from 'node:path'
import { expect, test } from 'vitest'
import { readConfig } from '../../../src/node/config/config.ts'
import { prepareFirstStart } from '../../../src/node/config/package-defaults.ts'
import { temporaryDirectory } from '../../support/fixture/server.ts'

const CHECKOUT = resolve(import.meta.dirname, '../../..')
const KEY = 'k'.repeat(32)
const NO_FILES = { requireTokens: true, key: undefined, token: undefined }

/** A machine on which the package has installed its program in `program`. */
function machine(program = CHECKOUT) {
  const settings = temporaryDirectory()
  const data = join(temporaryDirectory(), 'data')
  const path = (name) => join(settings, name)
  const configure = (...lines) => writeFileSync(path('aether.toml'), lines.join('\n'))
  const read = (env = {}) =>
    readConfig({ config: path('aether.toml'), data }, env, { program, settings })
  const prepare = (env = {}) => prepareFirstStart(data, read(env).value.packageDefaults)
  const store = () => mkdirSync(join(data, 'engine'), { recursive: true })
  const start = (env = {}) => {
    prepare(env)
    store()
    const { requireTokens, encryptionKeys, adminTokenFile } = read(env).value
    return {
      requireTokens,
      key: encryptionKeys?.current.toString(),
      token: adminTokenFile?.token(),
    }
  }
  const addCluster = () => {
    writeFileSync(path('secret'), 's'.repeat(32))
    const peers = 'peers = { a = "127.0.0.1:8091" }'
    configure('[cluster]', 'id = "a"', `secret_file = "${path('secret')}"`, peers)
  }
  configure()
  const files = () => readdirSync(settings)
  return { path, configure, read, prepare, store, start, addCluster, files }
}

test('the first start creates a private key and token, which no other machine has', () => {
  const { read, start, files, path } = machine()
  expect(read().ok).toBe(true)
  expect(files()).toEqual(['aether.toml'])
  const [one, other] = [start(), machine().start()]
  expect(one.requireTokens).toBe(true)
  expect(new Set([one.key, one.token, other.key, other.token]).size).toBe(4)
  expect(readFileSync(path('encryption.key'), 'utf8')).toBe(`${one.key}\n`)
  for (const name of ['encryption.key', 'admin.token']) {
    expect(statSync(path(name)).mode & 0o777).toBe(0o600)
  }
})

test('the defaults stay when the settings are replaced, also by those of a cluster', () => {
  const { start, configure, addCluster } = machine()
  const first = start()
  configure('log_level = "warn"')
  expect(start()).toEqual(first)
  addCluster()
  expect(start()).toEqual(first)
})

test('an existing key and token are used', () => {
  const { start, path } = machine()
  writeFileSync(path('encryption.key'), KEY)
  writeFileSync(path('admin.token'), 't'.repeat(32))
  expect(start()).toEqual({ requireTokens: true, key: KEY, token: 't'.repeat(32) })
})

test.each([
  ['an empty key file', (path) => writeFileSync(path, '')],
  ['a link to a missing key', (path) => symlinkSync(`${path}.elsewhere`, path)],
])('%s is an error, and is not replaced', (_, create) => {
  const { read, path } = machine()
  create(path('encryption.key'))
  expect(read().error.detail).toContain('encryption_key_file')
})

test('a missing file is created if the settings name the default path, but no other', () => {
  const { start, read, configure, path } = machine()
  configure(`encryption_key_file = "${path('other.key')}"`)
  expect(read().error.detail).toContain('other.key')
  configure(`encryption_key_file = "${path('encryption.key')}"`)
  expect(start().key).toHaveLength(64)
})

test('explicit settings win', () => {
  const { start, configure, files } = machine()
  configure('require_tokens = false')
  expect(start({ AETHER_ENCRYPTION_KEY: KEY })).toMatchObject({ requireTokens: false, key: KEY })
  expect(files()).not.toContain('encryption.key')
})

test('after the first start, a deleted token stays deleted, and a lost key is an error', () => {
  const { start, read, path } = machine()
  const first = start()
  rmSync(path('admin.token'))
  expect(start()).toEqual({ ...first, token: undefined })
  rmSync(path('encryption.key'))
  expect(read().error.detail).toContain(path('encryption.key'))
})

test('existing data gets no defaults', () => {
  const { start, store, path } = machine()
  store()
  writeFileSync(path('encryption.key'), KEY)
  expect(start()).toEqual(NO_FILES)
})

test('a new cluster member gets no defaults, even after a failed start as a standalone node', () => {
  const { start, prepare, addCluster } = machine()
  prepare()
  addCluster()
  expect(start()).toEqual(NO_FILES)
})

test('a program that the package has not installed gets no defaults', () => {
  expect(machine('/usr/lib/aether').start()).toEqual(NO_FILES)
})

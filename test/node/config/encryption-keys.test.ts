import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { readConfig } from '../../../src/node/config/config.ts'
import { temporaryDirectory } from '../../support/fixture/server.ts'

const KEY = '0123456789abcdef'.repeat(4)

function fileWith(content: string | Buffer, directory = temporaryDirectory()): string {
  writeFileSync(join(directory, 'key'), content)
  return join(directory, 'key')
}

test.each([
  ['a line end', `${KEY}\n`],
  ['a BOM and CRLF', `\uFEFF${KEY}\r\n`],
  ['UTF-16', Buffer.from(`\uFEFF${KEY}\r\n`, 'utf16le')],
])('a file with %s has the same key as the variable', (_, content) => {
  const fromFile = readConfig({}, { AETHER_ENCRYPTION_KEY_FILE: fileWith(content) })
  const fromVariable = readConfig({}, { AETHER_ENCRYPTION_KEY: KEY })
  expect(fromFile.value.encryptionKeys).toEqual({ current: Buffer.from(KEY) })
  expect(fromVariable.value.encryptionKeys).toEqual(fromFile.value.encryptionKeys)
})

test.each([
  [
    { AETHER_ENCRYPTION_KEY: 'hunter2' },
    'AETHER_ENCRYPTION_KEY: encryption_key: the key must have',
  ],
  [{ AETHER_ENCRYPTION_KEY: '' }, 'at least 32 characters'],
  [{ AETHER_ENCRYPTION_KEY: KEY, AETHER_ENCRYPTION_KEY_FILE: 'key' }, 'not both'],
  [{ AETHER_ENCRYPTION_KEY_FILE: '/no/such/key' }, 'encryption_key_file: ENOENT'],
  [{ AETHER_PREVIOUS_ENCRYPTION_KEY: KEY }, 'Encryption cannot be disabled'],
])('%j is refused without showing the key', (env, words) => {
  const { detail } = readConfig({}, env).error
  expect(detail).toContain(words)
  expect(detail).not.toMatch(/hunter2|0123/)
})

test('a key in the data directory is refused, also behind a link', () => {
  const directory = temporaryDirectory()
  const data = join(directory, 'data')
  mkdirSync(data)
  symlinkSync(fileWith(KEY, data), join(directory, 'link'))
  for (const file of [join(data, 'key'), join(directory, 'link')]) {
    const { error } = readConfig({ data }, { AETHER_ENCRYPTION_KEY_FILE: file })
    expect(error.detail).toContain('is in the data directory')
  }
})

import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { readConfig } from '../../../src/node/config/config.ts'
import { temporaryDirectory } from '../../cli/fixture.ts'

function read(lines: string) {
  const config = join(temporaryDirectory(), 'aether.toml')
  writeFileSync(config, `[backup]\ndirectory = "/mnt/backup"\n${lines}\n`)
  const found = readConfig({ config }, {})
  return found.ok ? found.value.backup : found.error.detail
}

test('takes a backup a day and keeps seven', () => {
  const defaults = { directory: '/mnt/backup', keyFile: '/k', every: 86_400_000, keep: 7 }
  expect(read('key_file = "/k"')).toEqual(defaults)
})

test.each([
  ['', /key_file.*is missing/],
  ['key_file = "/k"\nevery = 24', /:4: backup.every.*"6h"/],
  ['key_file = "/k"\nkeep = 0', /:4: backup.keep/],
])('refuses %j', (lines, message) => {
  expect(read(lines)).toMatch(message)
})

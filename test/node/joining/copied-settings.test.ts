import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { readConfig } from '../../../src/node/config/config.ts'
import { settingDigestsOf } from '../../../src/node/config/shared-settings.ts'
import { settingWarnings } from '../../../src/node/joining/copied-settings.ts'
import { temporaryDirectory } from '../../support/fixture/server.ts'

function configOf(settings: string, env = {}) {
  const config = join(temporaryDirectory(), 'aether.toml')
  writeFileSync(config, settings)
  return readConfig({ config }, env).value
}

function warningsFor(inviter: string, own: string, env = {}): string[] {
  const shared = { values: {}, digests: settingDigestsOf(configOf(inviter)) }
  return settingWarnings(configOf(own, env), { self: 'n1' }, shared)
}

test.each([
  ['private_groups = ["a", "b"]', '', { AETHER_PRIVATE_GROUPS: 'b, a' }],
  ['offline = false\nanonymous_read = false\nprivate_groups = []', '', {}],
  ['upload_bytes_max = "1GB"', 'upload_bytes_max = "1024MB"', {}],
  ['[storage]\ns3 = "s3://bucket/a"', '[storage]\ncache = "1GB"\ns3 = "s3://bucket/a"', {}],
  ['port = 1', 'port = 2', {}],
])('%j agrees with %j and the variables %j', (inviter, own, env) => {
  expect(warningsFor(inviter, own, env)).toEqual([])
})

test.each([
  ['private_groups', 'private_groups = ["a"]', 'private_groups = ["b"]'],
  ['offline', '', 'offline = true'],
  ['storage', '[storage]\ns3 = "s3://bucket/a"', '[storage]\ns3 = "s3://bucket/b"'],
  [
    'repositories',
    '[repositories.g]\nmembers = ["a", "b"]',
    '[repositories.g]\nmembers = ["b", "a"]',
  ],
])('a difference in %s gets a warning', (name, inviter, own) => {
  expect(warningsFor(inviter, own)).toEqual([
    expect.stringContaining(`${name} differs from the value on n1; the local value was kept`),
  ])
})

test('a file may have another path, and is named when it is missing', () => {
  const settings = (path) => `[repositories.vendor]\npassword_file = "${path}"`
  expect(warningsFor(settings('/theirs'), settings('/absent'))).toEqual([
    '/absent (repositories.vendor.password_file) is missing: copy it from n1 before starting this node',
  ])
})

import { expect, test } from 'vitest'
import { redact } from '../../src/base/redaction.ts'

const TOKEN = `aether_${'Ab-'.repeat(14)}x`

test.each([
  [`sent ${TOKEN}.`, 'sent [hidden]'],
  [`aether_run_shop_${'0a'.repeat(32)}`, '[hidden]'],
  ['{"key":"whsec_abc+/="}', '{"key":"[hidden]"}'],
  ['via http://me:p@ss@proxy:3128/ today', 'via http://[hidden]@proxy:3128/ today'],
  ['{"url":"https://host/a?sig=1&b=2","n":1}', '{"url":"https://host/a?[hidden]","n":1}'],
  [
    'aether_cluster_frames_dropped_total_and_a_very_long_name',
    'aether_cluster_frames_dropped_total_and_a_very_long_name',
  ],
])('%s becomes %s', (text, redacted) => {
  expect(redact(text)).toBe(redacted)
})

test('hides values by their names at any depth, and keeps the names of files', () => {
  const settings = {
    encryption_key: 'k',
    encryption_key_file: '/etc/key',
    repositories: { vendor: { password: 1234, passwordFile: '/etc/p', hosts: ['a'] } },
  }
  expect(redact(settings)).toEqual({
    encryption_key: '[hidden]',
    encryption_key_file: '/etc/key',
    repositories: { vendor: { password: '[hidden]', passwordFile: '/etc/p', hosts: ['a'] } },
  })
  expect(redact({ dsn: 'x', list: ['y'], port: 1 }, true)).toEqual({
    dsn: '[hidden]',
    list: ['[hidden]'],
    port: 1,
  })
})

test("hides the items of an array whose key is a secret's name", () => {
  expect(redact({ credentials: ['me', [1234]] })).toEqual({
    credentials: ['[hidden]', ['[hidden]']],
  })
})

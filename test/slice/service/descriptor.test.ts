import * as fc from 'fast-check'
import { stringify } from 'smol-toml'
import { expect, test } from 'vitest'
import { readSettings } from '../../../src/slice/index.ts'
import {
  fillTemplate,
  parseDescriptor,
  schemaOfSettings,
} from '../../../src/slice/service/index.ts'

const parse = (text: string) => parseDescriptor(Buffer.from(text))

test('an empty descriptor has the defaults', () => {
  expect(parse('').value).toMatchObject({
    memoryBytes: 512 * 1_024 ** 2,
    dataDirectory: false,
    upgrade: 'replace',
    lease: true,
    settings: {},
    listeners: {},
  })
})

test('settings are checked by their declared types, and get their defaults', () => {
  const { settings } = parse(`[settings]
    max_flags = { type = "integer", default = 1000, min = 1 }
    quota = { type = "bytes", default = "1MB", max = "1GB" }
    retention = { type = "duration" }
    proxies = { type = "networks" }`).value
  const read = (given: object) => readSettings(schemaOfSettings(settings), given)
  expect(read({}).value).toEqual({ maxFlags: 1_000, quota: 1_024 ** 2, proxies: [] })
  expect(read({ max_flags: '7', retention: '2m', proxies: '::1' }).value).toMatchObject({
    maxFlags: 7,
    retention: 120_000,
    proxies: ['::1'],
  })
  expect(read({ quota: '2GB', retention: 'long' }).issues.map((it) => it.message)).toEqual([
    'quota: must be an amount of memory up to "1GB", not "2GB"',
    'retention: must be a duration such as "10m", not "long"',
  ])
})

test.each([
  ['memmory = "1GB"', ':1: unknown key memmory'],
  ['\nmemory = "1MB"', ':2: memory: must be an amount of memory from "32MB"'],
  [
    'memory_setting = "size"',
    "memory_setting: must name one of the service's settings of type bytes",
  ],
  ['[settings.a_b]\ntype = "port"\ndefault = 0', ':3: settings.a_b.default: must be a valid port'],
  ['[settings.a]\ntype = "bytes"\nmin = "few"', 'settings.a.min: does not match the type bytes'],
  ['[blueprint_settings.a]\ntype = "certificates"', 'only be declared in the node-level'],
  ['[listeners.a]', 'listeners.a: needs either port_offset or first_port'],
  ['[listeners.a]\nport_offset = 1\nport_setting = "constructor"', 'of type port'],
  ['upgrade = "overlap"\n[listeners.a]\nport_offset = 1', 'cannot share a fixed port'],
  ['upgrade = "overlap"\ndata_directory = true', 'cannot be combined with data_directory'],
  ['[listeners]\na.first_port = 1\nb.first_port = 2\nc.first_port = 3', 'at most 2'],
  [
    '[variables]\nURL = "{port:api}"',
    '{port:api} is not a valid placeholder; available: {blueprint}',
  ],
  ['[on_delete]\ndirectory = "{blueprint}"', 'needs data_directory = true'],
  ['data_directory = true\non_delete.directory = "../{blueprint}"', 'must be a path like'],
  ['data_directory = true\non_delete.directory = "all"', 'must be a path like'],
  ['on_delete.method = "purge"', "one of the service's admin methods"],
  [`description = "${'x'.repeat(30_000)}"`, 'the limit is 28 KB'],
])('refuses a faulty descriptor (case %#)', (text, fault) => {
  expect(parse(text).error.detail).toContain(fault)
})

test('any table is read or refused, and what is read survives JSON', async () => {
  const words = 'settings listeners variables on_delete type default min port bytes port_offset a'
  const word = fc.constantFrom(...words.split(' '), 'constructor')
  const { table } = fc.letrec((tie) => ({
    table: fc.dictionary(word, tie('value'), { maxKeys: 2 }),
    value: fc.oneof({ maxDepth: 3 }, word, fc.nat(), fc.boolean(), tie('table')),
  }))
  await fc.assert(
    fc.property(table, (given) => {
      const read = parse(stringify(given))
      if (read.ok) expect(JSON.parse(JSON.stringify(read.value))).toEqual(read.value)
      else expect(read.error.detail).toMatch(/^service\.toml:\d+: /)
    }),
  )
})

test('a value in a template is not read as a placeholder again', () => {
  expect(fillTemplate('{a}/{b}/{"c":1}', { a: '{b}', b: '$&' })).toBe('{b}/$&/{"c":1}')
})

import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { TOKEN_PREFIX } from '../../src/base/stored-names.ts'
import { FLOOR_LEVEL, LEVEL } from '../../src/cluster/feature.ts'
import { readConfig } from '../../src/node/config/config.ts'
import { readInstalledUnit } from '../../src/node/config/unit-file.ts'
import { bundledServices } from '../../src/node/services/bundled.ts'
import { upgradeSteps } from '../../src/node/upgrade-steps.ts'
import { temporaryDirectory } from '../support/fixture/server.ts'

const services = await bundledServices(join(import.meta.dirname, '../../lib/infra'))

const TLS = 'host = "0.0.0.0"\ntls_certificate = "a.pem"\ntls_key = "a.key"\n'
const AUTO_HTTPS = 'public_url = "https://repo.test"\nauto_https = true\n'
const PUBLIC = `${AUTO_HTTPS}host = "192.0.2.1"\n[routing]\nacme = true\n`

function configOf(settings: string) {
  const data = temporaryDirectory()
  const file = join(data, 'aether.toml')
  writeFileSync(file, settings)
  return readConfig({ config: file, data }, {}).value
}

test.each([
  ['host = "0.0.0.0"\n[caching]\nport = 6379', []],
  [TLS, ['host = "0.0.0.0" in [routing]']],
  [`${TLS}[routing]\nhost = "0.0.0.0"\n[caching]\nport = 6379`, []],
  [`${AUTO_HTTPS}[caching]\nport = 6379`, []],
  [
    `${PUBLIC}[caching]\nport = 6379\n[services.files]\nport = 9000`,
    ['[caching]', '[services.files]'],
  ],
  [`${PUBLIC}[caching]\nport = 6379\nallow_plain = true`, []],
])('with the settings %j, only existing data has the steps %j', (settings, words) => {
  const config = configOf(settings)
  expect(upgradeSteps(config, undefined, services)).toEqual([])
  mkdirSync(join(config.data, 'engine'))
  expect(upgradeSteps(config, undefined, services)).toEqual(
    words.map((it) => expect.stringContaining(it)),
  )
})

test.each([
  [FLOOR_LEVEL - 1, ['each release that you skip']],
  [FLOOR_LEVEL, []],
  [LEVEL, []],
])('a server of level %i without applications has the steps %j', (level, words) => {
  const entries = [{ key: `${TOKEN_PREFIX}admin`, value: '{}', revision: 1 }]
  const list = (prefix) => entries.filter(({ key }) => key.startsWith(prefix))
  expect(upgradeSteps(configOf(TLS), { level, applied: { list } }, services)).toEqual(
    words.map((it) => expect.stringContaining(it)),
  )
})

const SHIPPED_UNIT = readFileSync(join(import.meta.dirname, '../../deploy/aether.service'), 'utf8')
const OLD_UNIT = SHIPPED_UNIT.replaceAll('exec /', 'exec /bin/sh /')

test.each([
  ['an old unit', 'aether.mjs', OLD_UNIT, ['Copy the units']],
  ['an old unit', 'wrapper', OLD_UNIT, []],
  ['the shipped unit', 'aether.mjs', SHIPPED_UNIT, []],
])('%s that starts %s has its steps', (_name, program, text, words) => {
  const config = configOf('')
  const { data } = config
  mkdirSync(join(data, 'engine'))
  writeFileSync(join(data, program), '')
  symlinkSync(program, join(data, 'aether'))
  const moved = text.replaceAll('/usr/bin', `${data}/none`).replaceAll('/opt/aether/bin', data)
  writeFileSync(join(data, 'aether.service'), moved)
  expect(upgradeSteps(config, undefined, services, readInstalledUnit([data]))).toEqual(
    words.map((it) => expect.stringContaining(it)),
  )
})

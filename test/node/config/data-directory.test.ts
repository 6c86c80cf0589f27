import { execFileSync } from 'node:child_process'
import { existsSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { readConfig } from '../../../src/node/config/config.ts'
import { temporaryDirectory } from '../../support/fixture/server.ts'

/** A unit whose settings file names another directory than its StateDirectory. */
function unit() {
  const root = temporaryDirectory()
  const [state, configured, config] = ['state', 'my disk', 'aether.toml'].map((it) =>
    join(root, it),
  )
  mkdirSync(state)
  writeFileSync(config, `data = ${JSON.stringify(configured)}\n`)
  const read = (variables = {}, flags = {}) => {
    const env = { AETHER_DATA: state, STATE_DIRECTORY: state, ...variables }
    const { data, given } = readConfig({ config, ...flags }, env).value
    return { data, warning: given.dataWarning }
  }
  return { state, configured, config, read }
}

function store(directory, content) {
  mkdirSync(join(directory, 'engine'), { recursive: true })
  writeFileSync(join(directory, 'engine/CURRENT'), content)
}

/** Runs the commands of a warning, except for those that stop and start the service. */
function follow(warning) {
  const [, steps] = /systemctl stop aether && (.*) && systemctl start aether$/.exec(warning)
  execFileSync('sh', ['-c', steps])
}

test("the file's data overrides the unit's default", () => {
  const { configured, read } = unit()
  expect(read()).toEqual({ data: configured, warning: undefined })
})

test("the unit's default applies without the setting", () => {
  const { state, config, read } = unit()
  writeFileSync(config, '')
  expect(read()).toEqual({ data: state, warning: undefined })
})

test('a variable or a flag that the operator has set overrides the file', () => {
  const { state, read } = unit()
  store(state, 'old')
  expect(read({ AETHER_DATA: '/a' })).toEqual({ data: '/a', warning: undefined })
  expect(read({}, { data: '/b' })).toEqual({ data: '/b', warning: undefined })
  expect(read({ STATE_DIRECTORY: undefined })).toEqual({ data: state, warning: undefined })
})

test('the default stays in use while it holds data, and the steps of the warning move it', () => {
  const { state, configured, config, read } = unit()
  store(state, 'old')
  const { data, warning } = read()
  expect(data).toBe(state)
  expect(warning).toContain(`${config}:1: data = "${configured}" is not in effect`)
  follow(warning)
  expect(read()).toEqual({ data: configured, warning: undefined })
  expect(readFileSync(join(configured, 'engine/CURRENT'), 'utf8')).toBe('old')
})

test('if both directories hold data, the steps of the warning overwrite neither', () => {
  const { state, configured, read } = unit()
  store(state, 'old')
  store(configured, 'new')
  expect(read().data).toBe(state)
  follow(read().warning)
  expect(read().data).toBe(configured)
  expect(readFileSync(join(configured, 'engine/CURRENT'), 'utf8')).toBe('new')
  expect(existsSync(`${state}.old/engine/CURRENT`)).toBe(true)
})

test('a link to the default directory causes no warning', () => {
  const { state, configured, read } = unit()
  store(state, 'old')
  symlinkSync(state, configured)
  expect(read()).toEqual({ data: state, warning: undefined })
})

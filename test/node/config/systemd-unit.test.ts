import { copyFileSync, mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { readUnit } from '../../../src/node/config/systemd-unit.ts'
import { temporaryDirectory } from '../../fixture/server.ts'

const SHIPPED = join(import.meta.dirname, '../../../deploy/aether.service')

test('the shipped unit gives its user, settings directory and data directory', () => {
  const env = { AETHER_DATA: '/var/lib/aether' }
  expect(readUnit(SHIPPED)).toEqual({ user: 'aether', cwd: '/etc/aether', env })
})

test('a drop-in overrides the unit', () => {
  const unit = join(temporaryDirectory(), 'aether.service')
  copyFileSync(SHIPPED, unit)
  mkdirSync(`${unit}.d`)
  const lines = [
    '[Service]',
    'User=',
    '#User=ann',
    'Environment="AETHER_DATA=/my disk" \\',
    ' A=b=c',
  ]
  writeFileSync(`${unit}.d/override.conf`, lines.join('\r\n'))
  expect(readUnit(unit)).toMatchObject({ user: 'root', env: { AETHER_DATA: '/my disk', A: 'b=c' } })
})

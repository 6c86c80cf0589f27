import { copyFileSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { lookUpAccount, readInstalledUnit } from '../../../src/node/config/unit-file.ts'
import { temporaryDirectory } from '../../support/fixture/server.ts'

const SHIPPED = join(import.meta.dirname, '../../../deploy/aether.service')

/** The directories of the operator and of the package, of which the second has the shipped unit. */
function installed() {
  const [etc, lib] = [temporaryDirectory(), temporaryDirectory()]
  copyFileSync(SHIPPED, join(lib, 'aether.service'))
  const dropIn = (directory, name, ...lines) => {
    mkdirSync(join(directory, 'aether.service.d'), { recursive: true })
    writeFileSync(join(directory, 'aether.service.d', name), ['[Service]', ...lines].join('\r\n'))
  }
  return { etc, lib, dropIn, read: () => readInstalledUnit([etc, lib]) }
}

test('the shipped unit gives its user, its directories and its capability', () => {
  expect(installed().read()).toMatchObject({
    user: 'aether',
    cwd: '/etc/aether',
    mayBindLowPorts: true,
    env: {
      AETHER_DATA: '/var/lib/aether',
      STATE_DIRECTORY: '/var/lib/aether',
      CONFIGURATION_DIRECTORY: '/etc/aether',
    },
  })
})

test('there is no unit on a machine without its file', () => {
  expect(readInstalledUnit([temporaryDirectory()])).toBeUndefined()
})

test("the operator's drop-in overrides the package's unit", () => {
  const { etc, dropIn, read } = installed()
  dropIn(etc, 'a.conf', 'User=', '#User=ann', 'Environment="AETHER_DATA=/my disk" \\', ' A=b=c')
  expect(read()).toMatchObject({ user: 'root', env: { AETHER_DATA: '/my disk', A: 'b=c' } })
})

test('drop-ins apply in the order of their names, and one hides another of the same name', () => {
  const { etc, lib, dropIn, read } = installed()
  dropIn(etc, '1.conf', 'User=first')
  dropIn(lib, '1.conf', 'SupplementaryGroups=hidden')
  dropIn(lib, '2.conf', 'User=second', 'SupplementaryGroups=ssl-cert adm')
  expect(read()).toMatchObject({ user: 'second', supplementaryGroups: ['ssl-cert', 'adm'] })
})

test('an EnvironmentFile overrides Environment, and may be missing', () => {
  const { etc, dropIn, read } = installed()
  writeFileSync(join(etc, 'env'), '# A comment\nAETHER_DATA="/srv/aether"\n')
  dropIn(etc, 'a.conf', `EnvironmentFile=${etc}/env`, `EnvironmentFile=-${etc}/missing`)
  expect(read().env.AETHER_DATA).toBe('/srv/aether')
})

test('a masked unit still names its user', () => {
  const { etc, read } = installed()
  symlinkSync('/dev/null', join(etc, 'aether.service'))
  expect(read().user).toBe('aether')
})

test.runIf(process.platform === 'linux')('a missing user is named with its remedy', () => {
  const unit = installed().read()
  expect(lookUpAccount({ ...unit, user: 'root' })).toMatchObject({ uid: 0, gid: 0, home: '/root' })
  expect(() => lookUpAccount({ ...unit, user: 'no-such-user' })).toThrow(
    expect.objectContaining({ next: 'Create it: useradd --system no-such-user' }),
  )
})

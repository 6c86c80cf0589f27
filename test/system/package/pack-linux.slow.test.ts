import { spawnSync } from 'node:child_process'
import { readdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { ROOT } from '../../../scripts/packages.ts'
import { temporaryDirectory } from '../../support/fixture/server.ts'

/** Runs the script on a machine whose only program is its package manager, and expects an error. */
function errorOf(manager: string, args: string[]): string {
  const [cwd, PATH] = [temporaryDirectory(), temporaryDirectory()]
  writeFileSync(join(PATH, manager), '#!/bin/sh\n', { mode: 0o755 })
  const command = [join(ROOT, 'scripts/pack-linux.ts'), ...args]
  const { status, stderr } = spawnSync(process.execPath, command, { cwd, env: { PATH } })
  expect([status, readdirSync(cwd)]).toEqual([1, []])
  expect(`${stderr}`).not.toContain('Building')
  return `${stderr}`
}

test.runIf(process.platform === 'linux').each([
  [
    'apt-get',
    ['deb', 'rpm'],
    /dpkg-deb: sudo apt install dpkg\n +rpmbuild: sudo apt install rpm\n/,
  ],
  ['rpm', [], /missing:\n +rpmbuild: sudo dnf install rpm-build\n/],
  ['apt-get', ['arm'], /unknown argument arm; choose from .*linux-arm64/],
])('with only %s, pack:linux %j says what to do before it compiles', (manager, args, advice) => {
  expect(errorOf(manager, args)).toMatch(advice)
})

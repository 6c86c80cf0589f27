/** `.ci/install-tools` on a machine without tools, whose `apt-get` only reports its call. */
import { spawnSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { temporaryDirectory } from '../../support/fixture/server.ts'

const SCRIPT = join(import.meta.dirname, '../../../.ci/install-tools')
const APT_WAS_CALLED = 77

function install(args, env) {
  const PATH = temporaryDirectory()
  writeFileSync(join(PATH, 'id'), '#!/bin/sh\necho 0\n', { mode: 0o755 })
  writeFileSync(join(PATH, 'apt-get'), `#!/bin/sh\nexit ${APT_WAS_CALLED}\n`, { mode: 0o755 })
  return spawnSync('/bin/bash', [SCRIPT, ...args], { env: { PATH, ...env }, encoding: 'utf8' })
}

test('without consent, it lists the missing tools and installs nothing', () => {
  const { status, stderr } = install(['--all'], {})
  expect(status).toBe(1)
  expect(stderr).toMatch(/ maven .* gradle-current .*install-tools --all --yes$/ms)
})

test.each([
  [['--yes'], {}],
  [[], { CI: 'true' }],
])('it installs with %j and %j', (args, env) => {
  expect(install(args, env).status).toBe(APT_WAS_CALLED)
})

import { spawnSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { setprivPrefix } from '../../../../src/platform/runner/system/setpriv.process.ts'
import { temporaryDirectory } from '../../../support/fixture/server.ts'

/** A setpriv that fails on options that match the shell pattern, and else runs its command. */
function setprivRejecting(pattern: string): string {
  const path = join(temporaryDirectory(), 'setpriv')
  const script = `#!/bin/sh
    while [ "$1" != -- ]; do case $1 in ${pattern}) exit 1;; esac; shift; done
    shift; exec "$@"`
  writeFileSync(path, script, { mode: 0o755 })
  return path
}

test.each([
  ['util-linux 2.37', 'nothing', '--pdeathsig=KILL --no-new-privs --inh-caps=-all'],
  [
    'util-linux 2.34 on a newer kernel',
    '*=-all',
    '--pdeathsig=KILL --no-new-privs --inh-caps=-net_bind_service',
  ],
  ['util-linux 2.32', '--pdeathsig*', '--no-new-privs --inh-caps=-all'],
  ['BusyBox', '--pdeathsig*|*=-all', '--no-new-privs --inh-caps=-net_bind_service'],
])('programs start with the setpriv of %s, with all that it can do', (_, rejected, options) => {
  const setpriv = setprivRejecting(rejected)
  const prefix = setprivPrefix(['/no/setpriv', setpriv])
  expect(prefix).toEqual([setpriv, ...options.split(' '), '--'])
  const { stdout } = spawnSync(setpriv, [...prefix.slice(1), '/bin/echo', 'up'])
  expect(stdout.toString()).toBe('up\n')
})

test('programs start directly when setpriv is missing, rejects everything or cannot be run', () => {
  expect(setprivPrefix(['/no/setpriv'])).toEqual([])
  expect(setprivPrefix([setprivRejecting('*')])).toEqual([])
  expect(setprivPrefix([temporaryDirectory()])).toEqual([])
})

import { expect, test } from 'vitest'
import { DEFAULT_ID } from '../../../../src/base/build-settings/snippet.ts'
import { withSettingsOptions } from '../../../../src/cli/commands/setup/write-command.ts'

const COMMAND = 'aether setup maven --write'

test.each([
  [{ id: DEFAULT_ID }, ''],
  [{ id: DEFAULT_ID, mirrorOf: 'central' }, ' --mirror-of central'],
  [
    { id: 'acme', mirrorOf: 'external:*', isParallel: true },
    " --parallel --id acme --mirror-of 'external:*'",
  ],
])('a suggested command keeps the settings %j', (settings, options) => {
  expect(withSettingsOptions(COMMAND, settings)).toBe(COMMAND + options)
})

import { expect, test } from 'vitest'
import manifest from '../../../package.json' with { type: 'json' }

test('no script has a name for which npm prepares a Git URL, which breaks a global installation', () => {
  const names = ['build', 'install', 'postinstall', 'preinstall', 'prepack', 'prepare']
  expect(names.filter((name) => name in manifest.scripts)).toEqual([])
})

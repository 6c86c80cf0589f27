import { expect, test } from 'vitest'
import { factsOf, readSources, type SourceFile } from './source.ts'

/** The files that may rename, and why a power loss cannot leave a file that is trusted. */
const MAY_RENAME: Readonly<Record<string, string>> = {
  'src/base/durable-file.disk.ts': 'is the function that all others use',
  'src/storage/disk.ts': 'implements `Disk`, whose users are tested on a simulated disk',
  'src/backup/storage.disk.ts': 'syncs each file, and their directories once for a backup',
  'src/node/salvage.ts': 'moves synced files, and then syncs their directory',
  'src/cache/persistent/frame-file.disk.ts': 'may not call fsync: uses O_DSYNC and checksums',
  'src/cache/persistent/settings-file.disk.ts': 'may not call fsync: uses O_DSYNC and checksums',
  'src/platform/runner/record.disk.ts': 'lists processes, which no power loss leaves running',
  'src/cli/commands/slice/new.ts': 'names a package, which npm checks when it installs it',
}

function renames(file: SourceFile): boolean {
  const imports = factsOf(file).imports.filter(({ specifier }) => specifier?.startsWith('node:fs'))
  const isImported = imports.some(({ names }) => names.some((name) => name.startsWith('rename')))
  return isImported || /\b(fs|promises)\.rename(Sync)?\(/.test(file.text)
}

test('a file is put in place by `writeDurably`, and not by another write and rename', () => {
  const renaming = readSources('src').filter(renames)
  expect(renaming.map(({ path }) => path)).toEqual(Object.keys(MAY_RENAME).sort())
})

test.each([
  "import { rename } from 'node:fs/promises'",
  "import { renameSync as move } from 'node:fs'",
  "import fs from 'node:fs'\nfs.renameSync('a', 'b')",
])('finds the rename in %j', (text) => {
  expect(renames({ path: 'src/a.ts', text })).toBe(true)
})

import fs from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { ScheduleFile } from '../../../src/node/backup/schedule-file.ts'
import { failReads } from '../../support/fixture/failing-read.ts'
import { temporaryDirectory } from '../../support/fixture/server.ts'

test('reads an unchanged settings file again after a read error', async () => {
  const path = join(temporaryDirectory(), 'aether.toml')
  fs.writeFileSync(path, '[backup]\ndirectory = "backups"\nkey_file = "key"\nkeep = 3\n')
  const file = new ScheduleFile(path, undefined)
  const restoreReads = failReads(fs, 'readFileSync', path)
  expect(await file.read()).toMatchObject({ ok: false })
  restoreReads()
  expect(await file.read()).toMatchObject({ value: { keep: 3 } })
})

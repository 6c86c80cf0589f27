import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { shareClasses } from '../../../src/platform/launch/shared-classes.process.ts'
import { temporaryDirectory } from '../../support/fixture/server.ts'

test('each user of one jar records its classes in a directory of its own', async () => {
  const home = temporaryDirectory()
  const java = { path: process.execPath, version: 17 }
  for (const work of ['work-1', 'work-2'].map((name) => join(home, name))) {
    const [option] = await shareClasses({ java, jar: 'app.jar', home, work })
    expect(readFileSync(option.slice(1), 'utf8')).toContain(work)
  }
})

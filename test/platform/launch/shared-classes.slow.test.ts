import { execFile } from 'node:child_process'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { expect, test } from 'vitest'
import { temporaryDirectory } from '../../support/fixture/server.ts'

const SOURCE = join(import.meta.dirname, '../../../src/platform/launch/shared-classes.process.ts')

test('a process survives if it may not lower the priority of the archive build', async () => {
  const home = temporaryDirectory()
  const program = `
    import fs from 'node:fs'
    import { syncBuiltinESMExports } from 'node:module'
    import os from 'node:os'
    import { setTimeout } from 'node:timers/promises'
    import { shareClasses } from '${SOURCE}'
    os.setPriority = () => {
      console.log('denied')
      throw new Error('EPERM')
    }
    syncBuiltinESMExports()
    const java = { path: '/bin/true', version: 21 }
    const [option] = await shareClasses({ java, jar: 'a.jar', home: '${home}', work: '${home}' })
    const pattern = /"(.*)"/.exec(fs.readFileSync(option.slice(1), 'utf8'))[1]
    const list = pattern.replace('%p', 'pid' + process.pid)
    fs.writeFileSync(list, 'java/lang/Object')
    fs.utimesSync(list, 1, 1)
    while (fs.existsSync(list)) await setTimeout(50)`
  const args = ['--input-type=module', '--eval', program]
  const { stdout } = await promisify(execFile)(process.execPath, args, { timeout: 50_000 })
  expect(stdout).toContain('denied\n')
})

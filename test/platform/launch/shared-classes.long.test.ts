import { execFile } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { expect, test } from 'vitest'
import { temporaryDirectory } from '../../support/fixture/server.ts'

const SOURCE = join(import.meta.dirname, '../../../src/platform/launch/shared-classes.process.ts')

test('a process ends without waiting for the archive, and ends the Java that makes it', async () => {
  const home = temporaryDirectory()
  const java = join(home, 'java')
  const script = `#!/bin/sh\necho $$ > ${home}/pid.part\n/bin/mv ${home}/pid.part ${home}/pid\nexec /bin/sleep 100\n`
  writeFileSync(java, script, { mode: 0o755 })
  const program = `
    import { existsSync, readFileSync, utimesSync, writeFileSync } from 'node:fs'
    import { setTimeout } from 'node:timers/promises'
    import { shareClasses } from '${SOURCE}'
    const java = { path: '${java}', version: 21 }
    const [option] = await shareClasses({ java, jar: 'a.jar', home: '${home}', work: '${home}' })
    const list = /"(.*)"/.exec(readFileSync(option.slice(1), 'utf8'))[1].replace('%p', 'pid' + process.pid)
    writeFileSync(list, 'java/lang/Object')
    utimesSync(list, 1, 1)
    while (!existsSync('${home}/pid')) await setTimeout(50)`
  const args = ['--input-type=module', '--eval', program]
  await promisify(execFile)(process.execPath, args, { timeout: 60_000 })
  const state = () => {
    try {
      const pid = Number(readFileSync(join(home, 'pid'), 'utf8'))
      return /\) (\w)/.exec(readFileSync(`/proc/${pid}/stat`, 'utf8'))[1]
    } catch {
      return 'gone'
    }
  }
  await expect.poll(state).toMatch(/^(gone|Z)$/)
})

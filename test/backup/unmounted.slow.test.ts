import { execFileSync } from 'node:child_process'
import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { open } from 'node:fs/promises'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { temporaryDirectory } from '../support/fixture/server.ts'
import { bytesOf, jarPath, startNode } from './fixture.ts'

test('a disk that is unmounted while the schedule reads it gets no substitute', async () => {
  const home = temporaryDirectory()
  const [share, key, settings] = ['share', 'key', 'aether.toml'].map((name) => join(home, name))
  writeFileSync(settings, '')
  const node = await startNode(home, { cwd: home })
  await node.deploy(jarPath('app', '1'), bytesOf('app', 100))
  await node.json('backup', 'create', share, '--key', key)
  const schedule = async () => JSON.parse(await node.text('/api/v1/backup')).schedules[0]

  // The schedule reads the key after it has found the backups, so a pipe holds it at that point.
  renameSync(key, `${key}-real`)
  execFileSync('mkfifo', [key])
  writeFileSync(settings, `[backup]\ndirectory = "${share}"\nkey_file = "${key}"\n`)
  await schedule()
  const pipe = await open(key, 'w')
  renameSync(share, `${share}-away`)
  renameSync(`${key}-real`, key)
  await pipe.writeFile(readFileSync(key))
  await pipe.close()

  await expect.poll(schedule).toMatchObject({ failure: expect.stringContaining('not be mounted') })
  expect(existsSync(share)).toBe(false)
})

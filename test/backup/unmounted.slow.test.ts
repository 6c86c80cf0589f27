import { execFileSync } from 'node:child_process'
import { existsSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { open } from 'node:fs/promises'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { temporaryDirectory } from '../support/fixture/server.ts'
import { bytesOf, jarPath, startNode } from './fixture.ts'

test('only backup setup accepts a substitute for an unmounted disk', async () => {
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

  /** Chooses "Back up now", and resolves with its failure. */
  async function backUpNow() {
    await node.send('POST', '/api/v1/backup', JSON.stringify({ node: (await schedule()).node }))
    await expect.poll(schedule).not.toHaveProperty('isRequested')
    return (await schedule()).failure
  }
  expect(await backUpNow()).toContain('not be mounted')
  expect(existsSync(share)).toBe(false)
  const warned = { exitCode: 0, stderr: expect.stringContaining('not be mounted') }
  expect(await node.run('backup', 'create', share)).toMatchObject(warned)
  expect(await backUpNow()).toContain('not be mounted')
  expect((await schedule()).backups).toHaveLength(1)

  renameSync(share, `${share}-bare`)
  renameSync(`${share}-away`, share)
  expect(await backUpNow()).toBeUndefined()

  rmSync(share, { recursive: true })
  renameSync(`${share}-bare`, share)
  for (const destination of ['with a substitute', 'empty']) {
    expect(await backUpNow(), destination).toContain('not be mounted')
    await node.json('backup', 'setup', share)
    await expect.poll(schedule).not.toHaveProperty('isRequested')
    expect(await schedule(), destination).not.toHaveProperty('failure')
    rmSync(join(share, 'backups'), { recursive: true })
  }
  expect(await backUpNow()).toContain('not be mounted')
})

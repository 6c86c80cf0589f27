import { existsSync, mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { aether } from '../cli/fixture.ts'
import { freePort } from '../support/fixture/port.ts'
import { temporaryDirectory } from '../support/fixture/server.ts'
import { type Admin, jarPath, startNode } from './fixture.ts'

const OWN_SETTINGS = '# Our server\nrequest_log = false\n\n[mirror]\ntrusted_keys = []\n'

async function startInOwnDirectory(settings?: string) {
  const cwd = temporaryDirectory()
  const config = join(cwd, 'aether.toml')
  if (settings !== undefined) writeFileSync(config, settings)
  const node = await startNode(cwd, { cwd, data: join(cwd, 'data') })
  return { node, cwd, config }
}

async function schedulesOf(node: Admin) {
  return JSON.parse(await node.text('/api/v1/backup')).schedules
}

test('sets up a running node, and the other commands find its key', async () => {
  const { node, cwd, config } = await startInOwnDirectory(OWN_SETTINGS)
  const [directory, keyFile] = [join(temporaryDirectory(), 'new/backups'), join(cwd, 'backup.key')]
  const { exitCode, stdout, stderr } = await node.run('backup', 'setup', directory)
  expect(exitCode, stderr).toBe(0)
  expect(stdout).toMatch(/has completed the backup \S+\./)
  expect(stdout).toContain(`Copy the key ${keyFile} to another machine`)
  expect(stderr).toContain('is on the same disk as the data')
  expect(statSync(keyFile).mode & 0o777).toBe(0o600)
  expect(readFileSync(config, 'utf8')).toBe(
    `${OWN_SETTINGS}\n[backup]\ndirectory = "${directory}"\nkey_file = "${keyFile}"\n`,
  )
  const { findings } = JSON.parse((await node.run('doctor', '--json')).stdout)
  expect(findings).toContainEqual(expect.objectContaining({ check: 'backup-key', status: 'ok' }))

  expect((await node.json('backup', 'create', directory)).key.file).toBe(keyFile)
  const { backups } = await node.json('backup', 'verify', directory)
  expect(backups.map(({ isKeyChecked }) => isKeyChecked)).toEqual([true, true])
  expect((await node.json('backup', 'create', 'elsewhere')).key.file).not.toBe(keyFile)

  writeFileSync(config, `${readFileSync(config, 'utf8')}keep = 3\n`)
  const moved = await node.json('backup', 'setup', join(directory, '../moved'))
  expect(moved).toMatchObject({ keep: 3, key: { file: keyFile, isNew: false } })
  expect(await schedulesOf(node)).toMatchObject([{ backups: [{ id: moved.backup }] }])
})

test('a node follows [backup] by itself, and keeps its schedule if the file is invalid', async () => {
  const { node, cwd, config } = await startInOwnDirectory()
  writeFileSync(config, '[backup]\ndirectory = "backups"\nkey_file = "backup.key"\n')
  await expect.poll(() => node.server.output.stderr, { timeout: 40_000 }).toContain('has data')
  expect(await schedulesOf(node)).toMatchObject([{ paused: 'empty', backups: [] }])
  expect(await node.text('/metrics')).not.toContain('aether_backup_age_seconds')
  await node.deploy(jarPath('app'), Buffer.from('jar'))
  await expect
    .poll(() => node.server.output.stderr, { timeout: 40_000 })
    .toContain('a backup is complete')
  expect(await node.text('/metrics')).toContain('\naether_backup_age_seconds ')

  writeFileSync(config, '[backup]\ndirectory = "other"\n')
  expect(await schedulesOf(node)).toMatchObject([{ directory: join(cwd, 'backups') }])
  writeFileSync(config, '')
  expect(await schedulesOf(node)).toEqual([])
  const jobs = async () => JSON.parse(await node.text('/api/v1/cluster/jobs')).jobs
  await expect.poll(jobs).not.toContainEqual(expect.objectContaining({ name: 'backup' }))
})

test('fails if the node cannot use a destination that passes the local test', async () => {
  const [other, { node }] = await Promise.all([startNode(), startInOwnDirectory()])
  const directory = join(temporaryDirectory(), 'backups')
  const { key } = await other.json('backup', 'create', directory)
  const withoutKey = await node.run('backup', 'setup', directory)
  expect(withoutKey.stderr).toContain(`require the key ${key.id}`)
  expect(await schedulesOf(node)).toEqual([])

  const { exitCode, stderr } = await node.run('backup', 'setup', directory, '--key', key.file)
  expect(exitCode).toBe(1)
  expect(stderr).toContain('contains backups of another server')
})

async function setUpWithoutNode(cwd: string, ...args: string[]) {
  const env = { HOME: cwd, AETHER_SERVER: `http://127.0.0.1:${await freePort()}` }
  return aether(['backup', 'setup', ...args], { cwd, env })
}

test('says that no node has confirmed the schedule', async () => {
  const cwd = temporaryDirectory()
  const { exitCode, stdout } = await setUpWithoutNode(cwd, 'backups', '--config', 'new.toml')
  expect(exitCode).toBe(0)
  expect(stdout).toContain('No node has confirmed the schedule')
  expect(readFileSync(join(cwd, 'new.toml'), 'utf8')).toContain(join(cwd, 'backups'))
})

test.each([
  [['data/backups'], 'is inside the data directory'],
  [['backups', '--key', 'backups/key'], 'must not be inside'],
  [['backups', '--key', 'data/key'], 'must not be inside'],
  [['documents'], 'contains unrelated files, such as letter'],
  [['documents/letter/backups'], 'a part of the path is not a directory'],
  [['s3://'], 'has no bucket name'],
])('rejects %j, and leaves the settings as they are', async (args, message) => {
  const cwd = temporaryDirectory()
  writeFileSync(join(cwd, 'aether.toml'), OWN_SETTINGS)
  mkdirSync(join(cwd, 'documents'))
  writeFileSync(join(cwd, 'documents/letter'), '')
  const { exitCode, stderr } = await setUpWithoutNode(cwd, ...args)
  expect({ exitCode, stderr }).toEqual({ exitCode: 1, stderr: expect.stringContaining(message) })
  expect(readFileSync(join(cwd, 'aether.toml'), 'utf8')).toBe(OWN_SETTINGS)
  expect(existsSync(join(cwd, 'backup.key'))).toBe(false)
})

import { cpSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { decodePage } from '../../src/backup/index.ts'
import { Actor, startCompany } from '../node/access/fixture.ts'
import { login, startProvider } from '../node/access/openid-provider.ts'
import { freePort } from '../support/fixture/port.ts'
import { Admin, bytesOf, filesIn, jarPath, sha256, startNode } from './fixture.ts'

/** Flips a bit in each page that has a matching entry. */
function damagePages(directory: string, matches) {
  const isMatch = (file) => decodePage(readFileSync(file))?.some(matches)
  const pages = filesIn(join(directory, 'objects')).filter(isMatch)
  expect(pages).not.toEqual([])
  for (const page of pages) flipBit(page)
}

function flipBit(file: string) {
  const bytes = readFileSync(file)
  bytes[bytes.length - 1] ^= 1
  writeFileSync(file, bytes)
}

async function signInAsAdministrator(node: Admin, password: string) {
  const admin = new Actor(node.url, node.token)
  const link = await admin.ok('user add ann')
  await admin.ok('grant user:ann admin')
  const ann = new Actor(node.url)
  await ann.ok(`login --link ${link}`, password)
  return ann
}

test('--skip-damaged restores all that is readable, and names the rest', async () => {
  const node = await startNode()
  const out = join(node.home, 'out')
  const [large, lost] = ['large', 'lost'].map((name) => bytesOf(name, 100_000))
  const intact = new Map(['1', '2', '3'].map((it) => [jarPath('app', it), bytesOf(it, 500)]))
  intact.set(jarPath('large'), large)
  for (const [path, bytes] of intact) await node.deploy(path, bytes)
  await node.deploy(jarPath('lost'), lost)
  await node.deploy(jarPath('gone', '1', 'org/other'), bytesOf('gone', 500))
  await node.json('backup', 'create', out)
  await node.deploy(jarPath('app', '4'), bytesOf('4', 500))
  await node.json('backup', 'create', out)
  damagePages(out, ({ sortKey }) => /^body:.*(app-4|gone-1)\.jar$/.test(sortKey))
  damagePages(out, ({ partitionKey }) => partitionKey === sha256(large))
  damagePages(out, ({ space, sortKey }) => space === 'tree' && sortKey === 'app/')
  flipBit(filesIn(out).find((file) => file.endsWith(sha256(lost))))

  const next = await startNode(node.home)
  const { missing, outdated } = await next.json('backup', 'restore', out, '--skip-damaged')
  expect(missing).toEqual(['releases/com/acme/lost/1/lost-1.jar'])
  expect(outdated).toEqual(
    expect.arrayContaining(['releases/com/acme/app', 'releases/org/other/gone']),
  )
  for (const [path, bytes] of intact) expect(await next.digest(path), path).toBe(sha256(bytes))
  expect(await next.text('/repository/releases/com/acme/')).toContain('large/')
  expect((await next.send('PUT', jarPath('lost'), lost)).ok).toBe(true)
  expect(await next.digest(jarPath('lost'))).toBe(sha256(lost))
})

test('an unfinished restore answers builds with 503, and accepts no upload', async () => {
  const node = await startNode()
  const backup = `backup=20260101T000000000Z-${'0'.repeat(12)}`
  expect((await node.send('PUT', `/api/v1/backup/restore?${backup}`)).ok).toBe(true)
  for (const [method, path, body] of [
    ['GET', jarPath('app')],
    ['GET', '/repository/public/com/acme/app/maven-metadata.xml'],
    ['GET', '/repository/not-restored-yet/com/acme/app/1/app-1.jar'],
    ['GET', '/nexus/content/groups/public/com/acme/app/1/app-1.jar'],
    ['PUT', jarPath('app'), 'bytes that the restore would replace'],
  ]) {
    expect((await node.send(method, path, body)).status, path).toBe(503)
  }
  await node.send('PUT', `/api/v1/backup/restore/control?${backup}`, '{"control":[]}')
  expect(await node.digest(jarPath('app'))).toBe(404)
})

test('a replacement with first accounts and an empty backup recovers the real backup', async () => {
  const old = await startNode()
  const next = await startNode()
  const [out, key] = [join(old.home, 'out'), join(old.home, 'key')]
  const create = (node, ...args) => node.json('backup', 'create', ...args, '--key', key)
  await old.deploy(jarPath('app'), Buffer.from('jar'))
  await signInAsAdministrator(old, 'her old password')
  const real = await create(old, 'saved')
  const empty = await create(next, out)
  cpSync(join(old.home, 'saved'), out, { recursive: true })
  expect(await create(next, out, '--keep', '1')).toMatchObject({
    removed: [empty.id],
    foreign: [real.id],
  })

  const ann = await signInAsAdministrator(next, 'her new password')
  await ann.ok('user add bob')
  await ann.ok('user remove bob')
  const unnamed = await ann.run(`backup restore ${out} --key ${key}`)
  expect(unnamed).toMatchObject({ exitCode: 1, stderr: expect.stringContaining(real.id) })
  expect(await ann.run(`backup restore ${out} ${real.id} --key ${key}`)).toMatchObject({
    exitCode: 0,
    stderr: expect.stringContaining(`Restoring ${real.id}`),
    stdout: expect.stringContaining(`aether backup setup ${out}`),
  })
  expect(await next.text(jarPath('app'))).toBe('jar')
  await new Actor(next.url).ok('login --user ann', 'her old password')

  const later = await create(old, out)
  const pruned = await create(next, out, '--keep', '1')
  expect(pruned.removed).toEqual([real.id])
  expect(pruned.foreign).toContain(later.id)
})

test('a restored schedule waits for a backup into its own directory', async () => {
  const old = await startNode()
  await old.deploy(jarPath('app'), Buffer.from('jar'))
  await old.json('backup', 'create', 'out', '--key', 'key')
  writeFileSync(join(old.home, 'aether.toml'), '[backup]\ndirectory = "out"\nkey_file = "key"\n')
  const next = await startNode(old.home, { cwd: old.home })
  const metrics = () => next.text('/metrics')
  await next.json('backup', 'restore', 'out')
  await next.json('backup', 'create', 'elsewhere')
  await expect.poll(metrics).toContain('\naether_backup_paused 1')
  const { stdout } = await next.run('doctor')
  expect(stdout).toMatch(/^PROBLEM +backup .*paused.*\n.*aether backup setup/m)

  await next.json('backup', 'setup', 'out')
  await expect.poll(async () => (await next.json('backup', 'list')).backups).toHaveLength(2)
  expect((await next.json('backup', 'verify')).backups).toHaveLength(2)
  expect(await metrics()).toContain('\naether_backup_paused 0')
})

test('a sign-in with an identity provider does not prevent a restore', async () => {
  const port = await freePort()
  const provider = await startProvider([`http://127.0.0.1:${port}`])
  onTestFinished(provider.close)
  provider.accounts.set('1', { preferred_username: 'alice' })
  const { server, admin } = await startCompany(provider.settings, { port })
  onTestFinished(() => server.stop())
  await login(new Actor(server.url), '1')
  const node = new Admin(server.url, server.token, admin.home)
  await node.untilBackupsWork()
  const begun = await node.send(
    'PUT',
    '/api/v1/backup/restore?backup=20260101T000000000Z-5f1c0a9be247',
  )
  expect(begun.ok, await begun.text()).toBe(true)
})

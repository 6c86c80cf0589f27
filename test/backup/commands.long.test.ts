/** `aether backup` against single real nodes. */

import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import {
  existsSync,
  mkdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  truncateSync,
  writeFileSync,
} from 'node:fs'
import { join, relative } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { expect, onTestFinished, test } from 'vitest'
import { encodeContents } from '../../src/backup/contents.ts'
import { concurrently } from '../../src/base/concurrently.ts'
import { describeFileError } from '../../src/base/file-error.ts'
import { partitionOf } from '../../src/cluster/map/index.ts'
import { NEW_SERVER_HINT } from '../../src/node/backup/cluster-target.ts'
import { aether } from '../cli/fixture.ts'
import { cleanEnvironment } from '../support/fixture/environment.ts'
import { temporaryDirectory } from '../support/fixture/server.ts'
import {
  Admin,
  bytesOf,
  fileOf,
  filesIn,
  jarPath,
  MiB,
  sha256,
  startNode,
  through,
} from './fixture.ts'

const LAUNCHER = fileURLToPath(new URL('../../bin/aether.mjs', import.meta.url))

/** Deploys `count` jars of one chunk each, and returns their bytes by path. */
async function deployJars(admin: Admin, count: number) {
  const jars = new Map<string, Buffer>()
  for (let at = 0; at < count; at++) jars.set(jarPath(`jar${at}`), bytesOf(`${at}`, 100_000))
  for (const [path, bytes] of jars) await admin.deploy(path, bytes)
  return jars
}

async function expectFiles(admin: Admin, files: ReadonlyMap<string, Uint8Array>) {
  for (const [path, bytes] of files) expect(await admin.digest(path), path).toBe(sha256(bytes))
}

function flipByte(file: string) {
  const bytes = readFileSync(file)
  bytes[bytes.length >> 1]! ^= 1
  writeFileSync(file, bytes)
}

test('restores files, repositories in their order, tokens, secrets and maps', {
  tags: ['ci'],
}, async () => {
  const old = await startNode(undefined, { controlsJobs: true })
  const shared = bytesOf('shared', 200_000)
  const files = new Map([
    [jarPath('large'), bytesOf('large', 9 * MiB + 1)],
    [jarPath('empty'), Buffer.alloc(0)],
    // Its record sorts before its body, unlike those below `com`.
    [jarPath('small', '1', 'ai/acme'), bytesOf('small', 500)],
    [jarPath('twin', '1'), shared],
    [jarPath('twin', '2'), shared],
    [jarPath('twin', '2').replace(/jar$/, 'pom'), Buffer.from('<project/>')],
  ])
  for (const [path, bytes] of files) await old.deploy(path, bytes)
  for (const name of ['zulu', 'alpha']) await old.json('repo', 'add', name, '--type', 'hosted')
  const remote = ['--url', 'http://127.0.0.1:9/', '--offline', '--username', 'u', '--password']
  await aether(['repo', 'add', 'mike', ...remote], { env: old.env, stdin: 'open sesame' })
  await old.json('repo', 'set', 'zulu', '--versions', 'release')
  const { token: reader } = await old.json('token', 'create', 'ci')
  await aether(['secret', 'set', 'db'], { env: old.env, stdin: 'open sesame' })
  await old.send('PUT', '/api/v1/map/user/p%20%C3%A4/s', 'in the map')
  await old.send('PUT', '/api/v1/control/user/k', 'in the control state')

  await old.server.settle()
  const created = await old.run('backup', 'create', 'out')
  const keyFile = join(old.home, '.config/aether/backup.key')
  expect(created.stdout).toContain(keyFile)
  for (const file of [keyFile, ...filesIn(join(old.home, 'out'))]) {
    expect(statSync(file).mode & 0o077, file).toBe(0)
    const text = readFileSync(file, 'latin1')
    if (file !== keyFile) expect(text).not.toContain(readFileSync(keyFile, 'utf8').trim())
    expect(text.includes('open sesame'), file).toBe(false)
  }

  const next = await startNode(old.home, { controlsJobs: true })
  const restored = await next.json('backup', 'restore', 'out')
  expect(restored.renamedTokens).toEqual([{ from: 'admin', to: 'admin-before-restore' }])
  await expectFiles(next, files)
  await expectFiles(new Admin(next.url, reader, ''), files)
  for (const path of [
    '/api/v1/repositories',
    '/api/v1/secrets',
    '/api/v1/map/user/p%20%C3%A4/s',
    '/api/v1/control/user/k',
    '/repository/releases/com/acme/twin/maven-metadata.xml',
    '/repository/releases/com/acme/',
  ]) {
    expect(await new Admin(next.url, old.token, '').text(path), path).toBe(await old.text(path))
  }
  await next.json('repo', 'add', 'later', '--type', 'hosted')
  expect(await next.text('/api/v1/repositories')).toMatch(/"zulu","alpha",.*"later"/)
  expect(await next.text('/api/v1/repositories')).toContain('"password":"stored"')

  await next.server.settle()
  // Both records keep the shared bytes, and the last one frees them.
  const chunk = fileOf(join(next.server.data, 'chunks'), shared)
  await next.json('delete', 'com.acme:twin:1', '--purge')
  expect(await next.digest(jarPath('twin', '2'))).toBe(sha256(shared))
  await next.json('delete', 'com.acme:twin:2', '--purge')
  await expect.poll(() => existsSync(chunk)).toBe(false)

  // The restored server continues the directory of the old one.
  const { id } = await next.json('backup', 'create', 'out')
  expect((await next.json('backup', 'verify', 'out')).backups).toContainEqual(
    expect.objectContaining({ id, damage: [], isKeyChecked: true }),
  )
})

test('copies only what has changed, and keeps the newest backups', async () => {
  const node = await startNode()
  const jars = await deployJars(node, 3)
  for (let at = 0; at < 20; at++) await node.deploy(jarPath('many', `${at}`), bytesOf(`${at}`, 9e3))
  const objects = join(node.home, 'out/objects')
  await node.untilServicesAreStored()
  const first = await node.json('backup', 'create', 'out')
  await node.deploy(jarPath('many', '20'), bytesOf('20', 9e3))
  await node.json('delete', 'com.acme:jar0', '--purge')
  const second = await node.json('backup', 'create', 'out', '--keep', '2')
  expect(second.addedBytes).toBeLessThan(20_000)
  const deleted = fileOf(objects, jars.get(jarPath('jar0'))!)
  expect(existsSync(deleted)).toBe(true)

  const earlier = await startNode(node.home)
  await earlier.json('backup', 'restore', 'out', first.id)
  await expectFiles(earlier, jars)
  expect(await earlier.digest(jarPath('many', '20'))).toBe(404)

  const third = await node.json('backup', 'create', 'out', '--keep', '2')
  expect(third.removed).toEqual([first.id])
  expect(existsSync(deleted)).toBe(false)
  const { backups } = await node.json('backup', 'list', 'out')
  expect(backups.map(({ id }: { id: string }) => id)).toEqual([second.id, third.id])
  await node.json('backup', 'verify', 'out')
  const later = await startNode(node.home)
  await later.json('backup', 'restore', 'out')
  expect(await later.digest(jarPath('jar0'))).toBe(404)
  for (const at of ['0', '20']) {
    expect(await later.digest(jarPath('many', at))).toBe(sha256(bytesOf(at, 9e3)))
  }
})

test('counts a chunk that several files share once', async () => {
  const node = await startNode()
  const shared = bytesOf('shared', 4 * MiB)
  for (const version of ['1', '2']) {
    await node.deploy(jarPath('twin', version), Buffer.concat([shared, Buffer.from(version)]))
  }
  const { sizeBytes, addedBytes } = await node.json('backup', 'create', 'out')
  expect(sizeBytes - addedBytes).toBeLessThan(MiB)
})

test('has the files that are deleted while it runs, whose space comes back afterwards', async () => {
  const node = await startNode()
  const jars = await deployJars(node, 2)
  const late = bytesOf('late', 100_000)
  let groups = 0
  const slow = await through(node, async (line) => {
    // The records have been read, the directories and blobs have not.
    if (!line.includes('/cursors') || ++groups !== 3) return
    for (const name of ['jar0', 'jar1']) await node.json('delete', `com.acme:${name}`, '--purge')
    await node.deploy(jarPath('late'), late)
  })
  await slow.json('backup', 'create', 'out')
  const next = await startNode(node.home)
  await next.json('backup', 'restore', 'out')
  await expectFiles(next, jars)
  expect(await next.digest(jarPath('late'))).toBe(404)
  const chunks = [...jars.values()].map((bytes) => fileOf(join(node.server.data, 'chunks'), bytes))
  await expect.poll(() => chunks.filter(existsSync)).toEqual([])
})

test('a deploy that gets into a running backup has its audit entry there', async () => {
  const node = await startNode()
  await node.deploy(jarPath('app', '1'), bytesOf('first', 100))
  const partition = partitionOf('artifacts', 'releases/com/acme/app')
  const slow = await through(node, async (line) => {
    const query = new URLSearchParams(line.split('?')[1])
    if (query.get('group') !== 'records' || query.get('partition') !== `${partition}`) return
    // The backup reads the other partitions meanwhile.
    await sleep(1_000)
    await node.deploy(jarPath('app', '2'), bytesOf('late', 100))
    // The event moves from the artifact to the audit log.
    await sleep(4_000)
  })
  await slow.json('backup', 'create', 'out')
  const next = await startNode(node.home)
  await next.json('backup', 'restore', 'out')
  expect(await next.digest(jarPath('app', '2'))).toBe(sha256(bytesOf('late', 100)))
  await expect.poll(async () => (await next.run('audit')).stdout).toContain('app-2.jar')
})

test('resumes a backup and a restore that were killed', async () => {
  const node = await startNode()
  const jars = await deployJars(node, 30)
  const directory = join(node.home, 'out')
  const copied = () => [...jars.values()].filter((it) => existsSync(fileOf(objects, it))).length
  const objects = join(directory, 'objects')
  /** Runs the command as a process until `count` requests of a kind have passed and `isFar`. */
  async function runAndKill(admin: Admin, command: string, kind: string, isFar: () => unknown) {
    let seen = 0
    const stalling = await through(admin, (line) => {
      return line.includes(kind) && ++seen > 15 && new Promise(() => {})
    })
    const env = { ...cleanEnvironment(), XDG_CONFIG_HOME: '', ...stalling.env }
    const child = spawn(process.execPath, [LAUNCHER, 'backup', command, directory], { env })
    onTestFinished(() => void child.kill('SIGKILL'))
    await expect.poll(async () => seen > 15 && (await isFar()), { timeout: 60_000 }).toBe(true)
    child.kill('SIGKILL')
    await once(child, 'exit')
  }
  /** Runs it to its end, and returns how many requests of the kind it has made. */
  async function resume(admin: Admin, command: string, kind: string) {
    let count = 0
    const counting = await through(admin, (line) => {
      if (line.includes(kind)) count++
    })
    await counting.json('backup', command, directory)
    return count
  }

  await runAndKill(node, 'create', '/blob?', async () => {
    if (copied() < 10) return false
    const second = await node.run('backup', 'create', directory)
    return second.exitCode === 1 && /\block\b/.test(second.stderr)
  })
  expect(await node.run('backup', 'list', directory)).toMatchObject({
    exitCode: 1,
    stderr: expect.stringContaining(`aether backup create ${directory}`),
  })
  expect(await resume(node, 'create', '/blob?')).toBeLessThan(25)
  expect([...filesIn(join(directory, 'locks')), ...filesIn(join(directory, 'partial'))]).toEqual([])

  const next = await startNode(node.home)
  const stored = () => [...jars.values()].filter((it) => existsSync(fileOf(chunks, it))).length
  const chunks = join(next.server.data, 'chunks')
  await runAndKill(next, 'restore', '/restore/blob?', () => stored() >= 12)
  const early = await next.run('backup', 'create', 'other')
  expect(early.stderr).toMatch(/aether backup restore <directory> \d{8}T/)
  expect(await resume(next, 'restore', '/restore/blob?')).toBeLessThan(30)
  await expectFiles(next, jars)
})

test('verify names damaged files, and the next backup replaces those that were deleted', async () => {
  const node = await startNode(undefined, { controlsJobs: true })
  const jars = await deployJars(node, 4)
  await node.deploy(jarPath('small'), Buffer.from('in a page'))
  // The page changes once more, when the deploy's event has moved to the audit log.
  await node.server.runJob('audit-outbox')
  const directory = join(node.home, 'out')
  const { id } = await node.json('backup', 'create', directory)
  const [flipped, cut, lost] = [...jars.values()].map((it) => fileOf(`${directory}/objects`, it))
  const page = filesIn(directory).find((it) => readFileSync(it).includes('in a page'))
  flipByte(flipped!)
  flipByte(page!)
  truncateSync(cut!, 10)
  rmSync(lost!)
  async function expectDamage(file: string, problem: string) {
    const { exitCode, stdout, stderr } = await node.run('backup', 'verify', directory, '--json')
    const named = relative(directory, file)
    expect([exitCode, stderr]).toEqual([1, expect.stringContaining(named)])
    expect(JSON.parse(stdout).backups[0].damage).toContainEqual({ file: named, problem })
  }
  for (const file of [flipped, cut, page]) await expectDamage(file!, 'damaged')
  await expectDamage(lost!, 'missing')

  const next = await startNode(node.home)
  const unfinished = await next.run('backup', 'restore', directory)
  expect(unfinished).toMatchObject({
    exitCode: 1,
    stderr: expect.stringContaining('--skip-damaged'),
  })
  expect((await next.json('backup', 'restore', directory, '--skip-damaged')).damage).toHaveLength(4)
  expect(await next.digest(jarPath('jar3'))).toBe(sha256(jars.get(jarPath('jar3'))!))
  expect(await next.digest(jarPath('jar0'))).toBeGreaterThanOrEqual(500)

  for (const file of [flipped, cut, page]) rmSync(file!)
  await node.json('backup', 'create', directory)
  await node.json('backup', 'verify', directory)

  const index = join(directory, 'backups', `${id}.json`)
  flipByte(index)
  await expectDamage(index, 'damaged')
  expect((await node.json('backup', 'list', directory)).backups[0]).toEqual({ id, isDamaged: true })
})

test('backs up the rest when a file is damaged on the server, and says so', async () => {
  const node = await startNode()
  const jars = await deployJars(node, 2)
  const bad = jars.get(jarPath('jar0'))!
  flipByte(fileOf(join(node.server.data, 'chunks'), bad))
  for (const command of ['create', 'verify']) {
    const ran = await node.run('backup', command, 'out')
    expect(ran).toMatchObject({ exitCode: 1, stderr: expect.stringContaining(sha256(bad)) })
  }
  expect(await node.text('/metrics')).not.toContain('aether_backup_age_seconds')
  const next = await startNode(node.home)
  expect((await next.json('backup', 'restore', 'out')).unreadableBlobs).toEqual([sha256(bad)])
  expect(await next.digest(jarPath('jar1'))).toBe(sha256(jars.get(jarPath('jar1'))!))
})

test('names a damaged small file, keeps the last whole backup, and takes in its repair', async () => {
  const first = await startNode()
  const files = new Map(['bad', 'good'].map((name) => [jarPath('app', name), bytesOf(name, 9e3)]))
  for (const [path, bytes] of files) await first.deploy(path, bytes)
  const whole = await first.json('backup', 'create', 'out')
  // Changes of more than a page make the next backup read the partition again.
  for (let at = 0; at < 20; at++) await first.deploy(jarPath('app', `${at}`), bytesOf(`${at}`, 6e4))
  await first.server.stop()
  const { data } = first.server
  for (const file of filesIn(join(data, 'values'))) {
    const bytes = readFileSync(file)
    const at = bytes.indexOf(bytesOf('bad', 9e3))
    if (at >= 0) writeFileSync(file, bytes.fill(0, at, at + 8))
  }
  const node = new Admin((await startNode(first.home, { data })).url, first.token, first.home)
  const name = 'releases/com/acme/app/bad/app-bad.jar'
  for (const args of [
    ['create', 'out', '--keep', '1'],
    ['create', 'out', '--keep', '1'],
    ['verify', 'out'],
  ]) {
    const ran = await node.run('backup', ...args)
    expect(ran).toMatchObject({ exitCode: 1, stderr: expect.stringContaining(name) })
  }
  const { backups } = await node.json('backup', 'list', 'out')
  expect(backups).toMatchObject([{ id: whole.id }, { unreadableRecords: [name] }])

  const next = await startNode(node.home)
  expect((await next.run('backup', 'restore', 'out')).stdout).toContain(name)
  expect(await next.digest(jarPath('app', 'good'))).toBe(sha256(bytesOf('good', 9e3)))
  expect(await next.digest(jarPath('app', 'bad'))).toBeGreaterThanOrEqual(500)
  for (const admin of [node, next]) {
    expect((await admin.send('PUT', jarPath('app', 'bad'), bytesOf('bad', 9e3))).ok).toBe(true)
    await expectFiles(admin, files)
  }
  expect((await node.json('backup', 'create', 'out', '--keep', '1')).removed).toHaveLength(2)
})

test('refuses wrong keys, directories and servers before it changes anything', async () => {
  const node = await startNode()
  const jars = await deployJars(node, 1)
  const next = await startNode(node.home)
  const refusal = async (admin: Admin, ...args: string[]) => {
    const { exitCode, stderr } = await admin.run('backup', ...args)
    expect(exitCode, stderr).toBe(1)
    return stderr
  }
  const at = (name: string) => join(node.home, name)
  const { id } = await node.json('backup', 'create', 'out', '--key', 'right.key')
  const [{ keyId }] = (await node.json('backup', 'list', 'out')).backups
  symlinkSync('out', at('link'))
  writeFileSync(at('other.key'), 'ab'.repeat(32))
  writeFileSync(at('no.key'), 'a password')
  mkdirSync(at('photos'))
  writeFileSync(at('photos/cat.jpg'), '')

  expect(await refusal(node, 'create', 'out', '--key', 'link/k')).toContain('outside')
  expect(await refusal(node, 'create', 'out')).toMatch(new RegExp(`${keyId}.*backup\\.key`))
  expect(await refusal(node, 'create', 'out', '--key', 'other.key')).toMatch(
    new RegExp(`${keyId}.*other\\.key`),
  )
  expect(await refusal(node, 'create', 'photos')).toContain('cat.jpg')
  expect(await refusal(node, 'create', 'no.key/out')).toContain(
    describeFileError(Object.assign(new Error(), { code: 'ENOTDIR' })),
  )
  expect(await refusal(next, 'create', 'out', '--key', 'right.key')).toContain(
    `aether backup restore ${at('out')}`,
  )
  expect(await refusal(node, 'verify', 'out', '--key', 'other.key')).toMatch(
    /other\.key.*aether backup list/s,
  )
  expect(await refusal(node, 'verify', 'out', '../x')).toMatch(new RegExp(`\\.\\./x .*${id}`))
  expect(await refusal(node, 'restore', 'out', '--key', 'right.key')).toContain(NEW_SERVER_HINT)
  expect(await refusal(next, 'restore', 'out', '--key', 'other.key')).toMatch(
    new RegExp(`${keyId}.*other\\.key.*--without-key`, 's'),
  )
  expect(await refusal(next, 'restore', 'out', '--key', 'no.key')).toMatch(/no\.key .*\b64\b/)

  const contents = JSON.parse(readFileSync(at(`out/backups/${id}.json`), 'utf8'))
  const forge = (changes: object) => {
    const forged = encodeContents({ ...contents, ...changes })
    writeFileSync(at(`out/backups/${forged.id}.json`), forged.text)
    return forged.id
  }
  const altered = forge({ sections: { ...contents.sections, blobs: [] } })
  expect(await refusal(next, 'restore', 'out', altered, '--key', 'right.key')).toMatch(
    new RegExp(`${altered}.*modified`),
  )
  expect(await refusal(next, 'restore', 'out', forge({ format: 4 }))).toMatch(/\bformat\b/)

  // As it comes back from an editor on Windows.
  const key = readFileSync(at('right.key'), 'utf8').trim().toUpperCase()
  writeFileSync(at('copied.key'), `\ufeff${key}\r\n`, 'utf16le')
  await next.json('backup', 'verify', 'out', id, '--key', 'copied.key')
  await next.json('backup', 'restore', 'out', id, '--without-key')
  await expectFiles(next, jars)
  const again = await refusal(next, 'restore', 'out', id, '--without-key')
  for (const part of [id, NEW_SERVER_HINT]) expect(again).toContain(part)
})

test('only administrators reach the interface, which writes only during a restore', async () => {
  const node = await startNode()
  const { token } = await node.json('token', 'create', 'ci', '--role', 'deploy')
  const deployer = new Admin(node.url, token, node.home)
  const query = `?backup=20260101T000000000Z-${'0'.repeat(12)}&digest=${'0'.repeat(64)}&reference=${'0'.repeat(32)}`
  const writes = ['references', 'blob', 'entries', 'control'].map((it) => `PUT restore/${it}`)
  const reads = ['control', 'cursors', 'page', 'blob'].map((it) => `GET ${it}`)
  for (const line of [
    'POST lease',
    'PUT lease',
    'DELETE lease',
    'PUT restore',
    ...reads,
    ...writes,
  ]) {
    const [method = '', rest] = line.split(' ')
    const path = `/api/v1/backup/${rest}${query}`
    expect((await fetch(node.url + path, { method })).status, line).toBe(401)
    expect((await deployer.send(method, path)).status, line).toBe(403)
    if (!writes.includes(line)) continue
    expect((await node.send(method, path, '{"blobs":[],"control":[]}')).status, line).toBe(409)
  }
  for (const rest of ['page?group=records&partition=9999', 'blob?digest=../x&start=0&size=1']) {
    expect((await node.send('GET', `/api/v1/backup/${rest}`)).status).toBe(400)
  }
  expect((await deployer.run('backup', 'create', 'out')).exitCode).toBe(1)
  expect(existsSync(join(node.home, 'out'))).toBe(false)
  await node.json('backup', 'create', 'out')
  expect((await node.run('audit')).stdout).toMatch(/\badmin .*\bbackup +\S/)
})

test('takes backups on a schedule, keeps the newest, and shows their age and failures', async () => {
  const home = temporaryDirectory()
  const settings =
    '[backup]\ndirectory = "disk/out"\nkey_file = "the.key"\nevery = "1s"\nkeep = 2\n'
  writeFileSync(join(home, 'aether.toml'), settings)
  writeFileSync(join(home, 'disk'), 'not mounted')
  const node = await startNode(home, { cwd: home })
  const metric = async (name: string) =>
    new RegExp(`^aether_backup_${name} (.*)`, 'm').exec(await node.text('/metrics'))?.[1]
  await expect.poll(async () => Number(await metric('failures_total'))).toBeGreaterThan(0)
  expect(await metric('age_seconds')).toBe('+Inf')
  const jars = await deployJars(node, 2)
  rmSync(join(home, 'disk'))

  const completed = () => node.server.output.stderr.split('"addedBytes":').length - 1
  await expect.poll(completed, { timeout: 60_000 }).toBeGreaterThan(2)
  expect(Number(await metric('age_seconds'))).toBeLessThan(600)
  expect(node.server.output.stderr).toMatch(/"level":"warn".*"keyFile":.*"keyId":/)
  const purges = async () => (await node.run('audit', '--action', 'purge')).stdout
  await expect.poll(purges).toMatch(/backup \S+.*keep = 2/)
  await node.server.stop()
  expect(filesIn(join(home, 'disk/out/locks'))).toEqual([])
  expect((await node.json('backup', 'list', 'disk/out')).backups).toHaveLength(2)
  const next = await startNode(home)
  await next.json('backup', 'restore', 'disk/out', '--key', 'the.key')
  await expectFiles(next, jars)
})

test('copies a partition of many pages over TLS', async () => {
  const home = temporaryDirectory()
  const plain = await startNode(home)
  // One artifact is one partition key: 4 MB in more entries than a page or a request holds.
  const files = new Map<string, Buffer>()
  for (let at = 0; at < 600; at++) files.set(jarPath('many', `${at}`), bytesOf(`${at}`, 7_000))
  files.set(jarPath('large'), bytesOf('large', 5 * MiB))
  await concurrently(files, 16, ([path, bytes]) => plain.deploy(path, bytes))
  await plain.server.stop()
  const tls = fileURLToPath(new URL('../support/fixture/tls/', import.meta.url))
  const { server } = await startNode(home, {
    data: plain.server.data,
    env: { AETHER_TLS_CERTIFICATE: `${tls}localhost.pem`, AETHER_TLS_KEY: `${tls}localhost.key` },
  })
  const env = {
    ...cleanEnvironment(),
    ...plain.env,
    AETHER_SERVER: `https://localhost:${server.port}`,
    NODE_EXTRA_CA_CERTS: `${tls}localhost.pem`,
  }
  const args = [LAUNCHER, 'backup', 'create', 'out', '--key', 'the.key']
  await promisify(execFile)(process.execPath, args, { env, cwd: home })
  const next = await startNode(home)
  await next.json('backup', 'restore', 'out', '--key', 'the.key')
  await expectFiles(next, files)
})

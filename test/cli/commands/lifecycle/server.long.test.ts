/** Blocks, quotas, trash and counts across backups, bundles, full disks and older versions. */

import { chmodSync, readdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { PREVIOUS_RELEASE } from '../../../../src/base/previous-release.ts'
import { Admin, bytesOf, jarPath, sha256, startNode } from '../../../backup/fixture.ts'
import { freePort } from '../../../support/fixture/port.ts'
import { unpackReleasedProgram } from '../../../support/fixture/released.ts'
import { startServer, temporaryDirectory } from '../../../support/fixture/server.ts'
import { SmallDisk } from '../../../system/nemesis/small-disk.ts'
import { writeJar } from '../../fixture.ts'
import { Publisher, Side } from '../mirror/sides.ts'

test('everything survives a backup and a restore', async () => {
  const old = await startNode()
  const jars = ['1', '2', '3'].map((version) => bytesOf(version, 100_000))
  await old.json('repo', 'add', 'staging', '--type', 'hosted')
  for (const [index, bytes] of jars.entries()) {
    const path = jarPath('app', `${index}`).replace('releases', 'staging')
    await old.deploy(path, bytes)
    await old.deploy(path.replace(/jar$/, 'pom'), Buffer.from('<project/>'))
    await old.json('promote', `com.acme:app:${index}`, '--from', 'staging', '--to', 'releases')
  }
  await old.json('repo', 'set', 'releases', '--quota', '350KB', '--keep-versions', '5')
  await old.json('delete', 'com.acme:app:0', '--repository', 'releases')
  await old.json('block', 'com.acme:app:1', '--reason', 'CVE-1')
  await old.digest(jarPath('app', '2'))
  const queries = [['usage', 'com.acme:app'], ['trash'], ['block', 'list'], ['repo', 'list']]
  const state = (admin: Admin) => Promise.all(queries.map((query) => admin.json(...query)))
  const before = await state(old)
  await old.json('backup', 'create', 'out')

  const next = await startNode(old.home)
  await next.json('backup', 'restore', 'out')
  await expect.poll(() => state(next)).toEqual(before)
  await expect.poll(() => next.digest(jarPath('app', '1'))).toBe(403)
  await next.json('delete', 'com.acme', '--repository', 'staging', '--purge')
  await next.json('trash', 'restore', 'com.acme:app:0')
  expect(await next.digest(jarPath('app', '0'))).toBe(sha256(jars[0]!))
  expect((await next.send('PUT', jarPath('app', '9'), bytesOf('9', 100_000))).status).toBe(507)
})

test('a node that stops writes its last counts', async () => {
  const first = await startNode()
  await first.deploy(jarPath('app'), Buffer.from('jar'))
  await first.digest(jarPath('app'))
  await first.server.stop()
  const { url } = await startNode(first.home, { data: first.server.data })
  const { entries } = await new Admin(url, first.token, '').json('usage', 'com.acme:app:1')
  expect(entries).toMatchObject([{ downloads: 1 }])
})

test('a bundle withdraws what is blocked, and a site refuses what it has blocked', async () => {
  const [central, outside, inside] = await Promise.all([
    Publisher.start(),
    Side.start(),
    Side.start(),
  ])
  onTestFinished(() => Promise.all([central.upstream.close(), outside.stop(), inside.stop()]))
  await outside.json('repo', 'add', 'central', '--url', central.upstream.url)
  const [sent, unsent, theirs] = ['a', 'b', 'c'].map((name) => central.artifact(`org.x:${name}:1`))
  await outside.record('site', sent!.jar)
  await inside.import(await outside.export('site'))
  expect(await inside.get(sent!.jar)).toBe('org.x:a:1')

  await outside.record('site', unsent!.jar)
  for (const name of ['a', 'b']) await outside.json('block', `org.x:${name}`, '--reason', 'CVE-1')
  await inside.import(await outside.export('site'))
  expect([await inside.get(sent!.jar), await inside.get(unsent!.jar)]).toEqual([403, 403])

  await outside.record('site', theirs!.jar)
  await inside.json('block', 'org.x:c', '--reason', 'CVE-2')
  const parts = await outside.export('site')
  const { stdout, stderr } = await inside.run(['mirror', 'import', '--allow-untrusted', ...parts])
  expect(stdout + stderr).toContain('CVE-2')
})

test('a clean-up spares what a blueprint runs', async () => {
  const cwd = temporaryDirectory()
  // Slices have users of their own where those can reach the data directory.
  chmodSync(cwd, 0o755)
  writeFileSync(join(cwd, 'aether.toml'), `[routing]\nport = ${await freePort()}\n`)
  const node = await startNode(cwd, { cwd, data: join(cwd, 'data') })
  for (const version of ['1', '2', '3']) {
    const manifest = `Slice-Artifact: com.acme:hello:${version}\nSlice-Main: main.mjs\n\n`
    const main = 'export default { fetch: () => new Response("hello") }'
    const entries = {
      'META-INF/MANIFEST.MF': `Manifest-Version: 1.0\n${manifest}`,
      'main.mjs': main,
    }
    await node.json('deploy', await writeJar(cwd, 'hello.jar', entries))
  }
  writeFileSync(
    join(cwd, 'hello.toml'),
    '[blueprint]\nname = "hello"\n[slices."com.acme:hello:1"]\n',
  )
  await node.json('blueprint', 'apply', 'hello.toml', '--no-wait')
  const { listed } = await node.json('repo', 'set', 'releases', '--keep-versions', '1', '--dry-run')
  expect(listed).toMatchObject([{ artifact: 'com.acme:hello:2' }])
})

test('the previous artifact-repo runs on this node, and sets read_only', async () => {
  const home = temporaryDirectory()
  const infra = join(unpackReleasedProgram(PREVIOUS_RELEASE, home), 'lib/infra')
  const old = readdirSync(infra).find((name) => name.startsWith('artifact-repo-'))!
  const node = await startNode(home, { port: await freePort() })
  await node.json('infra', 'install', join(infra, old))
  await node.json('infra', 'upgrade', 'artifact-repo', PREVIOUS_RELEASE)
  expect((await node.json('infra', 'list')).services[0].version).toBe(PREVIOUS_RELEASE)
  await node.json('repo', 'set', 'releases', '--read-only')
  expect(await (await node.send('PUT', jarPath('lib'), 'a')).text()).toContain('read-only')
})

test('what cleanup removed gives way when the disk runs short, but not a deletion', async ({
  skip,
}) => {
  const data = join(temporaryDirectory(), 'data')
  const disk = SmallDisk.mount(data)
  if (disk === undefined) return skip('this user may not mount a file system')
  const server = await startServer({ data })
  onTestFinished(async () => {
    await server.kill()
    disk.unmount()
  })
  const admin = new Admin(server.url, server.token!, '')
  await admin.deploy(jarPath('deleted'), bytesOf('deleted', 10e6))
  await admin.json('delete', 'com.acme:deleted')
  await admin.json('repo', 'set', 'releases', '--keep-versions', '1')
  for (const version of '01234567') {
    await admin.deploy(jarPath('big', version), bytesOf(version, 10e6))
    // Cleanup spares a new version without a POM.
    await admin.deploy(jarPath('big', version).replace(/jar$/, 'pom'), Buffer.from('<project/>'))
  }
  await admin.json('repo', 'cleanup', 'releases')
  // Uploads are refused below 192 MiB, so this one needs room.
  disk.fill(180e6)
  const put = () => admin.send('PUT', jarPath('late'), bytesOf('late', 10e6))
  await expect
    .poll(() => put().then(({ status }) => status, String), { timeout: 60_000, interval: 1_000 })
    .toBe(201)
  const names = (await admin.json('trash')).items.map(({ name }) => name)
  expect(names).toContain('com.acme:deleted:1')
  expect(names).not.toContain('com.acme:big:0')
  await expect.poll(async () => (await admin.run('audit')).stdout).toMatch(/purge.*\bspace\b/)
})

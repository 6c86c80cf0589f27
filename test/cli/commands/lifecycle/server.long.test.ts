/** Blocks, quotas, trash and counts across backups, bundles, full disks and older versions. */

import { chmodSync, readdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { Admin, bytesOf, jarPath, sha256, startNode } from '../../../backup/fixture.ts'
import { ClusterFixture } from '../../../support/fixture/cluster.ts'
import { freePort } from '../../../support/fixture/port.ts'
import { unpackReleasedProgram } from '../../../support/fixture/released.ts'
import { startServer, temporaryDirectory } from '../../../support/fixture/server.ts'
import { LAUNCHER } from '../../../system/bench/aether.ts'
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

test('blocks and quotas exclude an older artifact-repo, and the other way round', async () => {
  const home = temporaryDirectory()
  const infra = join(unpackReleasedProgram('0.2.0', home), 'lib/infra')
  const old = readdirSync(infra).find((name) => name.startsWith('artifact-repo-'))!
  const node = await startNode(home)
  await node.json('infra', 'install', join(infra, old))
  const version = old.slice('artifact-repo-'.length, -'.jar'.length)
  const change = (to: string) =>
    node.send('PUT', '/api/v1/services/artifact-repo', JSON.stringify({ version: to }))
  await node.json('block', 'g:a', '--reason', 'CVE-1')
  await node.json('repo', 'set', 'releases', '--quota', '1GB')
  for (const lift of [
    ['unblock', 'g:a'],
    ['repo', 'set', 'releases', '--quota', ''],
  ]) {
    expect(await (await change(version)).text()).toContain('older than 0.3.0')
    await node.json(...lift)
  }
  expect((await change(version)).status).toBe(202)
  for (const set of [
    ['block', 'g:a', '--reason', 'CVE-1'],
    ['repo', 'set', 'releases', '--quota', '1GB'],
  ]) {
    expect((await node.run(...set)).stderr).toContain('would ignore this')
  }
})

test('limits of rules, weeks and exemptions exclude the artifact-repo 0.3.0, and the other way round', async () => {
  const home = temporaryDirectory()
  const infra = join(unpackReleasedProgram('0.3.0', home), 'lib/infra')
  const old = readdirSync(infra).find((name) => name.startsWith('artifact-repo-'))!
  const node = await startNode(home)
  await node.json('infra', 'install', join(infra, old))
  const version = old.slice('artifact-repo-'.length, -'.jar'.length)
  const goBack = () =>
    node.send('PUT', '/api/v1/services/artifact-repo', JSON.stringify({ version }))
  await node.json('repo', 'add', 'central', '--url', 'http://127.0.0.1:1', '--min-age', '7d')
  const settings = [
    ['releases', '--cleanup-exclude', 'com.acme:bom'],
    ['releases', '--cleanup-include', 'com.acme'],
    ['releases', '--keep-used', '1y'],
    ['central', '--min-age-exempt', 'org.lib:lib:1.0.1'],
  ]
  for (const [name, flag, value] of settings) {
    await node.json('repo', 'set', name, flag, value)
    await node.json('repo', 'set', 'snapshots', '--quota', '1GB')
    expect(await (await goBack()).text()).toContain('older than 0.4.0')
    await node.json('repo', 'set', name, flag, '')
  }
  expect((await goBack()).status).toBe(202)
  for (const setting of settings) {
    expect((await node.run('repo', 'set', ...setting)).stderr).toMatch(
      /would ignore this|unknown|not a setting|must be a (time|duration)/,
    )
  }
})

test('exclusive, even an empty list, excludes the artifact-repo 0.6.0', async () => {
  const home = temporaryDirectory()
  const infra = join(unpackReleasedProgram('0.6.0', home), 'lib/infra')
  const old = readdirSync(infra).find((name) => name.startsWith('artifact-repo-'))!
  const node = await startNode(home)
  await node.json('infra', 'install', join(infra, old))
  const goBack = () =>
    node.send('PUT', '/api/v1/services/artifact-repo', JSON.stringify({ version: '0.6.0' }))
  await node.json('repo', 'add', 'partner', '--url', 'http://127.0.0.1:1')
  for (const groupIds of ['com.partner', '']) {
    await node.json('repo', 'set', 'partner', '--exclusive', groupIds)
    expect(await (await goBack()).text()).toContain('would ignore')
  }
  await node.json('repo', 'remove', 'partner')
  expect((await goBack()).status).toBe(202)
  const add = [
    'repo',
    'add',
    'partner',
    '--url',
    'http://127.0.0.1:1',
    '--exclusive',
    'com.partner',
  ]
  expect((await node.run(...add)).stderr).toMatch(/would ignore this|unknown key exclusive/)
})

test('a preview says that 0.6.0 omits the limit of builds', async () => {
  const launcher = join(unpackReleasedProgram('0.6.0', temporaryDirectory()), 'bin/aether.mjs')
  const old = await startNode(temporaryDirectory(), { launcher })
  const limits = ['--keep-versions', '5', '--snapshot-builds-max', '2']
  const preview = await old.run('repo', 'set', 'snapshots', ...limits, '--dry-run')
  expect(preview).toMatchObject({
    exitCode: 0,
    stderr: expect.stringContaining('omits the builds'),
  })
})

test('no rule is limited while a node of 0.3.0 would run it without the limit', async () => {
  const directory = temporaryDirectory()
  const released = `${unpackReleasedProgram('0.3.0', temporaryDirectory())}/bin/aether.mjs`
  let isUpgraded = false
  const launcher = (id: string) => (id === 'n1' && isUpgraded ? LAUNCHER : released)
  const cluster = await ClusterFixture.found(['n1', 'n2', 'n3'], { directory, launcher })
  onTestFinished(() => cluster.close())
  const start = (node) => node.start().then(() => node.ready())
  await Promise.all([...cluster.nodes.values()].map(start))
  await cluster.authorize()
  await cluster.node('n1').stop()
  isUpgraded = true
  await start(cluster.node('n1'))
  const token = cluster.credentials['Authorization']!.replace('Bearer ', '')
  const [fresh, old] = ['n1', 'n3'].map((id) => new Admin(cluster.node(id).origin, token, ''))
  const limited = ['repo', 'set', 'releases', '--keep-versions', '1', '--cleanup-exclude', 'g']
  expect((await fresh!.run(...limited)).exitCode).not.toBe(0)
  expect((await old!.run('repo', 'cleanup', 'releases')).stderr).toContain('no clean-up rules')
})

test('nothing is blocked while a node of 0.2.0 runs', async () => {
  const directory = temporaryDirectory()
  const released = `${unpackReleasedProgram('0.2.0', temporaryDirectory())}/bin/aether.mjs`
  const launcher = (id: string) => (id === 'n3' ? released : LAUNCHER)
  const cluster = await ClusterFixture.found(['n1', 'n2', 'n3'], { directory, launcher })
  onTestFinished(() => cluster.close())
  await Promise.all(
    [...cluster.nodes.values()].map((node) => node.start().then(() => node.ready())),
  )
  await cluster.authorize()
  const token = cluster.credentials['Authorization']!.replace('Bearer ', '')
  const [fresh, old] = ['n1', 'n3'].map((id) => new Admin(cluster.node(id).origin, token, ''))
  expect((await fresh!.run('block', 'g:a', '--reason', 'CVE-1')).stderr).toContain('older Aether')

  // The older node is not confused by the trash.
  await old!.deploy(jarPath('app'), Buffer.from('jar'))
  await fresh!.json('delete', 'com.acme:app:1')
  await expect.poll(() => old!.digest(jarPath('app'))).toBe(404)
  await fresh!.json('trash', 'restore', 'com.acme:app:1')
  expect(await old!.digest(jarPath('app'))).toBe(sha256(Buffer.from('jar')))
})

test('the trash gives way when the disk runs short', async ({ skip }) => {
  const data = join(temporaryDirectory(), 'data')
  const disk = SmallDisk.mount(data)
  if (disk === undefined) return skip('this user may not mount a file system')
  const server = await startServer({ data })
  onTestFinished(async () => {
    await server.kill()
    disk.unmount()
  })
  const admin = new Admin(server.url, server.token!, '')
  // Uploads are refused below 192 MiB, so these would not fit.
  disk.fill(320e6)
  for (let version = 0; version < 16; version++) {
    const put = () => admin.send('PUT', jarPath('big', `${version}`), bytesOf(`${version}`, 10e6))
    await expect
      .poll(() => put().then(({ status }) => status, String), { timeout: 60_000, interval: 1_000 })
      .toBe(201)
    await admin.json('delete', `com.acme:big:${version}`)
  }
  const names = (await admin.json('trash')).items.map(({ name }) => name)
  expect(names).toContain('com.acme:big:15')
  expect(names).not.toContain('com.acme:big:0')
  expect((await admin.run('audit')).stdout).toContain('disk space is low')
})

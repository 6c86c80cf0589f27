/** The setting `exclusive` and the advice in a group's errors, on a real node. */
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { pomOf } from '../../fixture.ts'
import { Publisher, Side } from '../mirror/sides.ts'

let node: Side
let central: Publisher

beforeAll(async () => {
  ;[node, central] = await Promise.all([Side.start(), Publisher.start()])
  await node.json('repo', 'add', 'central', '--url', central.upstream.url)
})

afterAll(() => Promise.all([node.stop(), central.upstream.close()]))

function stemOf(name: string): string {
  const [group, artifact, version] = name.split(':')
  return `${group.replaceAll('.', '/')}/${artifact}/${version}/${artifact}-${version}`
}

async function deploy(name: string) {
  const repository = name.endsWith('SNAPSHOT') ? 'snapshots' : 'releases'
  await node.client.put(`${repository}/${stemOf(name)}.jar`, name)
  await node.client.put(`${repository}/${stemOf(name)}.pom`, pomOf(...name.split(':')))
}

async function errorFor(name: string, repository = 'public'): Promise<string> {
  const { body } = await node.client.get(`${repository}/${stemOf(name)}.jar`)
  return JSON.parse(body.toString()).detail
}

const follow = (advice: string) =>
  node.json(...advice.split(': aether ')[1].replaceAll("'", '').split(' '))

async function addUpstream(name: string, ...flags: string[]) {
  const publisher = await Publisher.start()
  onTestFinished(() => publisher.upstream.close())
  const args = ['repo', 'add', name, '--url', publisher.upstream.url, ...flags]
  const added = await node.run(args, { stdin: 'secret\n' })
  onTestFinished(() => node.json('repo', 'remove', name))
  return { publisher, added }
}

test('repo add, doctor and the 404 propose exclusive until it is set, even to empty', async () => {
  const { publisher, added } = await addUpstream('partner', '--username', 'ci', '--password')
  expect(added.stderr).toContain('aether repo set partner --exclusive <groupIds>')
  await node.get(publisher.artifact('com.partner:sdk:1').jar)
  const command = 'aether repo set partner --exclusive com.partner'
  await expect.poll(async () => (await node.run(['repo', 'list'])).stderr).toContain(command)
  expect((await node.run(['doctor'])).stdout).toContain(command)
  const [sdk, tool] = ['sdk', 'tool'].map((it) => central.artifact(`com.partner:${it}:99`).jar)
  expect(await errorFor('com.partner:sdk:99')).toMatch(/aether doctor.*com\.partner.*--exclusive/)
  await node.json(...command.split(' ').slice(1))
  expect([await node.get(sdk), await node.get(tool)]).toEqual([404, 404])
  expect((await node.run(['why', 'com.partner:tool:99'])).stdout).toContain('exclusive to')

  const emptied = await node.run(['repo', 'set', 'partner', '--exclusive', ''])
  expect(emptied).toMatchObject({ stderr: '', stdout: expect.stringContaining('exclusive (none)') })
  expect(await node.get(sdk)).toBe('com.partner:sdk:99')
  expect((await node.run(['doctor'])).stdout).not.toContain('exclusive')
  expect((await node.run(['config', 'export'])).stdout).toMatch(/^exclusive = \[ ?\]$/m)
})

test('an exclusive groupId that no proxy may fetch gets a warning', async () => {
  const { added } = await addUpstream('narrow', '--allow', 'com.a', '--exclusive', 'com.a.b,com.c')
  expect(added.stderr).toContain('excludes com.c, and exclusive')
})

test("no 404 suggests sharing an administrator's claim, or a SNAPSHOT", async () => {
  for (const name of ['com.acme:api:1.0', 'io.fork:api:1.1-SNAPSHOT']) await deploy(name)
  await node.json('claim', 'add', 'com.acme')
  for (const name of ['com.acme:api:2.0', 'com.acme:other:1.0', 'io.fork:impl:3-SNAPSHOT']) {
    const text = (await errorFor(name)) + (await node.run(['why', name])).stdout
    expect(text).not.toContain('claim share')
    if (name.startsWith('com.acme')) expect(text).toContain('is claimed as your own')
  }
})

test.each([
  ['com.db:sqljdbc4:4.0', 'com.db:jdbc:12'],
  ['org.patched:lib:1.0-acme', 'org.patched:lib:2.0'],
  ['io.forked:root:2-SNAPSHOT', 'io.forked:api:1'],
])("without Central's answer about %s, the 404's command opens %s", async (deployed, wanted) => {
  await deploy(deployed)
  const { jar } = central.artifact(wanted)
  const advice = await errorFor(wanted)
  expect(advice).toContain("is not yours but a third party's")
  expect((await node.run(['why', wanted])).stdout).toContain(advice.split(': aether ')[1])
  await follow(advice)
  expect(await node.get(jar)).toBe(wanted)
})

test('why names the substitute that builds get, also once the first member has a copy', async () => {
  const name = 'org.substituted:lib:1'
  const { publisher } = await addUpstream('mirror')
  const { jar } = publisher.artifact(name)
  central.upstream.answer(jar, { body: '' })
  expect(await node.get(jar)).toBe(name)
  central.artifact(name)
  for (const path of [`${stemOf(name)}.pom`, jar]) {
    await node.get(path, 'central')
    await expect.poll(async () => (await node.json('why', name)).found?.repository).toBe('mirror')
  }
})

test('doctor warns of allow without exclusive, except for a proxy of SNAPSHOTs', async () => {
  await addUpstream('nightly', '--allow', 'org.nightly', '--versions', 'snapshot')
  await addUpstream('open', '--allow', 'com.open')
  const { stdout } = await node.run(['doctor'])
  expect(stdout).toMatch(/open: allow is set without exclusive.*set open --exclusive com\.open/s)
  await node.json('repo', 'set', 'open', '--exclusive', 'com.open')
  expect((await node.run(['doctor'])).stdout).not.toContain('exclusive')
})

test('a shared library lists its deployed versions while the upstream is skipped', async () => {
  await deploy('org.shared:lib:1.0-acme')
  await node.json('claim', 'share', 'org.shared:lib', '--with', 'central')
  const limited = { status: 429, headers: { 'Retry-After': '60' } }
  central.upstream.answer('org/shared/lib/maven-metadata.xml', limited)
  onTestFinished(() => node.json('repo', 'reset', 'central'))
  expect(await node.versions('org/shared/lib')).toEqual(['1.0-acme'])
})

test('the 404 of a deleted release names the trash, to those who may see it', async () => {
  const name = 'com.gone:api:1.0'
  await deploy(name)
  await node.json('delete', name)
  const advice = await errorFor(name)
  expect(advice).toContain('is in the trash')
  expect(advice).not.toContain('claim')
  expect(await errorFor(name, 'releases')).toBe(advice)
  const flags = ['--role', 'read', '--repository', 'central']
  const { token } = await node.json('token', 'create', 'outsider', ...flags)
  const headers = { Authorization: `Bearer ${token}` }
  const hidden = await fetch(`${node.server.url}/repository/public/${stemOf(name)}.jar`, {
    headers,
  })
  expect(await hidden.text()).not.toMatch(/trash|deleted/)
  await follow(advice)
  expect(await node.get(`${stemOf(name)}.jar`)).toBe(name)
})

test("a slow upstream's 503 names timeout_seconds", async () => {
  const { publisher } = await addUpstream('slow', '--timeout-seconds', '1')
  publisher.upstream.stream(`${stemOf('org.slow:lib:1')}.jar`, () => {})
  expect(await errorFor('org.slow:lib:1')).toMatch(/timeout_seconds: aether repo set slow --time/)
})

import { execFile } from 'node:child_process'
import { appendFileSync, rmSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { expect, onTestFinished, test } from 'vitest'
import { ClusterFixture } from '../../support/fixture/cluster.ts'
import { unpackReleasedProgram } from '../../support/fixture/released.ts'
import { temporaryDirectory } from '../../support/fixture/server.ts'
import { startIssuer } from './ci-issuer.ts'
import { Actor, pomPath } from './fixture.ts'
import { login } from './openid-provider.ts'
import { startStandIn } from './provider-stand-in.ts'

const NODES = ['n1', 'n2', 'n3']
const CURRENT = join(import.meta.dirname, '../../../bin/aether.mjs')

test('beside nodes, an artifact-repo and commands of 0.3.0 nobody gets more', async () => {
  const old = join(unpackReleasedProgram('0.3.0', temporaryDirectory()), 'bin/aether.mjs')
  const directory = temporaryDirectory()
  const launcher = (id: string) => join(directory, `${id}.mjs`)
  for (const id of NODES) symlinkSync(old, launcher(id))
  const cluster = await ClusterFixture.found(NODES, { directory: temporaryDirectory(), launcher })
  const [dex, issuer] = [await startStandIn('dex'), await startIssuer()]
  onTestFinished(async () => {
    await cluster.close()
    dex.close()
    issuer.close()
  })
  const nodes = NODES.map((id) => cluster.node(id))
  for (const node of nodes) {
    appendFileSync(node.config, `[sign_in]\nrecheck = "500ms"\n${dex.settings}`)
    node.launch()
  }
  await Promise.all(nodes.map((node) => node.ready(90_000)))
  await cluster.authorize()
  const admin = new Actor(nodes[0].origin, cluster.credentials.Authorization.replace('Bearer ', ''))
  const upgrade = async (node) => {
    await node.stop()
    rmSync(launcher(node.id))
    symlinkSync(CURRENT, launcher(node.id))
    await node.start()
    await node.ready(90_000)
  }
  const statusOnAll = (actor: Actor, path: string) =>
    Promise.all(nodes.map(({ origin }) => actor.at(origin).status(path)))

  await expect.poll(async () => (await admin.run('infra list')).stdout).toContain('0.3.0')
  for (const name of ['parent', 'secret']) await admin.deploy(`com.acme:${name}:1.0`)
  await admin.ok('trust add open --issuer https://gitlab.com --claim user_access_level=owner')
  await admin.ok(`trust add shop --issuer ${issuer.url} --claim sub=shop --group com.acme.shop`)
  const job = new Actor(admin.url, await issuer.sign({ aud: admin.url, sub: 'shop' }))
  dex.accounts.set('1', { preferred_username: 'alice' })
  const alice = new Actor(admin.url)
  await login(alice, '1')
  const builds = await alice.createToken('builds')

  await upgrade(nodes[0])
  expect((await admin.run('trust list')).stderr).toMatch(/^warning: the rule open trusts .*\n$/)
  const share = 'grant authenticated read --artifact com.acme:parent'
  for (const refused of [await admin.run(share), await job.run('token exchange')]) {
    expect(refused.stderr).toContain('does not support this')
  }
  await upgrade(nodes[1])
  dex.accounts.clear()
  await expect.poll(() => statusOnAll(builds, '/api/v1/me')).toEqual([401, 401, 401])
  dex.accounts.set('1', { preferred_username: 'alice' })
  await expect.poll(() => statusOnAll(builds, '/api/v1/me')).toEqual([200, 200, 200])

  await upgrade(nodes[2])
  await expect.poll(async () => (await admin.run(share)).stderr).toContain('aether infra upgrade')
  const [parent, secret] = ['parent', 'secret'].map(
    (it) => `releases/${pomPath(`com.acme:${it}:1.0`)}`,
  )
  expect(await statusOnAll(builds, secret)).toEqual([403, 403, 403])
  const runOld = (actor: Actor, ...args: string[]) =>
    promisify(execFile)(process.execPath, [old, ...args], { env: actor.env })
  expect((await runOld(builds, 'whoami')).stdout).toContain('may do nothing')
  expect((await runOld(admin, 'access', 'list')).stdout).toContain('no grant')

  await admin.ok('infra upgrade artifact-repo')
  const exchanged = new Actor(admin.url, await job.ok('token exchange'))
  await expect.poll(() => statusOnAll(exchanged, parent)).toEqual([200, 200, 200])
  expect(await statusOnAll(exchanged, secret)).toEqual([403, 403, 403])
})

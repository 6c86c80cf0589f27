import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { jarOf } from '../../support/fixture/jar.ts'
import { Upstream } from '../../support/fixture/upstream.ts'
import { indexed, openTestNode } from '../advisories/osv/fixture.ts'
import { affected, record } from '../advisories/osv/osv.ts'
import { pomOf, stemOf } from '../search/on-nodes/fixture.ts'
import { buildMoney, deployReleases, MONEY, releaseOf, SOURCE } from './money.ts'

let node: Awaited<ReturnType<typeof openTestNode>>
let upstream: Upstream
let releases: Awaited<ReturnType<typeof buildMoney>>

const deploy = (files) => deployReleases(node.urlOf(), node.token, files)
const jarFor = (name) => releases[name]['.jar']
const statuses = ({ dependents }) => dependents.releases.map((it) => `${it.dependent} ${it.status}`)

async function call(method, input, token = node.token) {
  const path = `/api/v1/services/artifact-repo/${method}?${new URLSearchParams(input)}`
  const { status, text } = await node.send('GET', path, undefined, token)
  return { status, ...JSON.parse(text) }
}

/** Deploys the classes of `money` as versions 1 and 2 of another artifact. */
async function deployCopy(artifact) {
  for (const [version, directory] of [
    [1, 'old'],
    [2, 'new'],
  ]) {
    const name = `${artifact}:${version}`
    const read = (path) => readFileSync(join(node.directory, directory, path))
    const path = SOURCE.replace('.java', '.class')
    const files = await releaseOf(name, 'g:a:1', [[path, read(path)]], { [SOURCE]: read(SOURCE) })
    await deploy({ [name]: { ...files, '.pom': pomOf(name) } })
  }
}

beforeAll(async () => {
  node = await openTestNode()
  upstream = await Upstream.start()
  await node.json('repo', 'add', 'central', '--url', upstream.url)
  releases = await buildMoney(node.directory)
  await deploy(releases)
  await node.load(record('X-text', 'HIGH', [affected('org.lib:text', 'introduced 0', 'fixed 2.1')]))
  await indexed(node)
}, 120_000)

afterAll(() => Promise.all([node.close(), upstream.close()]))

describe('aether diff', () => {
  test('leads with the verdict, and names the dependents that would break', async () => {
    const { stdout, exitCode } = await node.run('diff', `${MONEY}:1.4`, '2.0')
    expect(stdout.replace(node.urlOf(), '')).toMatchInlineSnapshot(`
      "com.acme:money 1.4 → 2.0
      3 breaking changes found in public classes and members.
      2 of 3 dependents would break, and 1 was not checked.

      com.acme:checkout:3.2 (uses 1.4) would break
        app.Cart  signature changed  com.acme.money.Money: Money times(int), now Money times(long)

      org.payroll:salaries:5.0 (uses 1.4) would break
        app.Payslip  removed  com.acme.money.Money: double toDouble()

      com.acme:catalog:1.8 (uses 1.4) was not checked
        Its class path after the upgrade is unknown: the POM of org.lib:text:2.1 is not available. Deploy what is missing, or build once with the new version through this server.

      Third-party jars that were not checked
        org.lib:text:2.0  in com.acme:catalog:1.8 and 2 more  Its jar is not stored. Deploy that jar, or download it once through this server.

      Breaking changes
        removed            com.acme.money.Money: double toDouble()
        less visible       com.acme.money.Money: String format(), now package-private
        signature changed  com.acme.money.Money: Money times(int), now Money times(long)

      Findings
        gone  high  X-text  org.lib:text:2.0

      Dependencies
        org.lib:text  2.0 → 2.1

      Added
        com.acme.money.Money: long cents()

      Sources
        changed  com/acme/money/Money.java

      Not checked
        Some findings of 1.4: the POM of org.lib:text:2.0 is not here (one of 2 gaps).
        Some findings of 2.0: the POM of org.lib:text:2.1 is not here (one of 2 gaps).
        Unknown libraries of partly analysed versions. To list them: aether advisories gaps

      Limits of this check: /console/manual/reference-details-compare.html#what-is-not-checked
      "
    `)
    expect(exitCode).toBe(0)
    expect((await node.run('diff', MONEY)).stdout).toBe(stdout)
  })

  test('gives the same result for a local jar, on either side', async () => {
    const jar = node.write('money-2.0.jar', jarFor(`${MONEY}:2.0`))
    node.write('money-2.0-sources.jar', releases[`${MONEY}:2.0`]['-sources.jar'])
    const { api, dependents, dependencies, findings, patch } = await node.json(
      'diff',
      MONEY,
      '--patch',
    )
    expect(patch).toContain(
      '-  public Money times(int factor) {\n+  public Money times(long factor) {',
    )
    expect(await node.json('diff', '1.4', jar, '--patch')).toMatchObject({
      api,
      dependents,
      dependencies,
      findings,
      patch,
    })
    expect(await node.run('diff', jar, jar)).toMatchObject({
      exitCode: 2,
      stderr: expect.stringContaining('only one side'),
    })
    const back = await node.json('diff', `${MONEY}:2.0`, '1.4')
    expect((await node.json('diff', jar, `${MONEY}:1.4`)).api).toEqual(back.api)
    for (const what of ['breaking', 'dependents']) {
      expect((await node.run('diff', jar, '--fail-on', what)).exitCode).toBe(0)
      expect((await node.run('diff', '1.4', jar, '--fail-on', what)).exitCode).toBe(1)
    }
  })

  test("checks only a dependent's latest release, and never passes one that it cannot read", async () => {
    await deployCopy('com.acme:coins')
    const using = (name, jar) => ({
      [name]: { '.jar': jar, '.pom': pomOf(name, { needs: ['com.acme:coins:1'] }) },
    })
    await deploy({
      ...using('com.acme:till:1', jarFor('com.acme:checkout:3.2')),
      ...using('com.acme:till:2', jarFor('com.acme:catalog:1.8')),
      ...using('com.acme:till:3-SNAPSHOT', jarFor('com.acme:checkout:3.2')),
      ...using('com.acme:broken:1', await jarOf([], [['A.class', 'no class']])),
    })
    await indexed(node)
    const { stdout, exitCode } = await node.run(
      '--json',
      'diff',
      'com.acme:coins',
      '--fail-on',
      'dependents',
    )
    expect(statuses(JSON.parse(stdout))).toEqual([
      'com.acme:broken:1 not-checked',
      'com.acme:till:2 unaffected',
    ])
    expect(exitCode).toBe(1)
  })

  test('fetches the versions of a proxied library, with their parent', async () => {
    for (const version of ['1.4', '2.0']) {
      const name = `org.far:cash:${version}`
      const parent = `org.far:parent:${version}`
      const files = { ...releases[`${MONEY}:${version}`], '.pom': pomOf(name, { parent }) }
      for (const [ending, body] of Object.entries(files))
        upstream.answer(stemOf(name) + ending, { body })
      upstream.answer(`${stemOf(parent)}.pom`, {
        body: pomOf(parent, { needs: [`org.far:base:${version}`] }),
      })
    }
    const compared = await node.json('diff', 'org.far:cash:1.4', '2.0')
    expect(compared).toMatchObject({
      api: { totalBreaking: 3 },
      dependencies: [{ name: 'org.far:base', from: '1.4', to: '2.0' }],
      sources: { total: 1 },
    })
  })

  test.each([
    [[`${MONEY}:0.1`, '2.0'], 1, 'was not found'],
    [[`${MONEY}:2.0`], 1, 'after 2.0 is stored'],
    [[MONEY, '1.4'], 1, 'Specify both versions'],
    [[`${MONEY}:1.4`, 'com.acme:other:2'], 2, 'different artifacts'],
    [[`${MONEY}:2.0`, 'g:a:1', '--from-used', '--patch'], 2, 'apply to one library'],
    [[`${MONEY}:2.0`, 'g:a:1', '--from-used'], 1, 'was not found'],
    [[`${MONEY}:2.0`, MONEY, 'g:a:1', '--from-used'], 1, 'named twice'],
    [['1.4', '2.0'], 2, 'no group:artifact'],
    [['a.jar', 'b.jar', '1.4'], 2, 'a list of jars'],
    [[MONEY, '--allow-first'], 2, 'only to a local jar'],
    [[MONEY, '0.1', '--from-used'], 1, 'was not found'],
    [['missing.jar'], 1, 'no such file'],
  ])('explains what is wrong with %j', async (args, exitCode, text) => {
    expect(await node.run('diff', ...args)).toMatchObject({
      exitCode,
      stderr: expect.stringContaining(text),
    })
  })

  test.each(['', 'text', '{}\n{}'])('gets a 400 for the request body %j', async (body) => {
    const sent = await node.send(
      'POST',
      '/api/v1/services/artifact-repo/compare-jar',
      Buffer.from(body),
    )
    expect(sent.status).toBe(400)
  })
})

describe('sources', () => {
  test('a class leads to the file that its class file names', async () => {
    const listed = await call('sources', {
      artifact: MONEY,
      version: 'latest',
      className: 'com.acme.money.Rounding',
    })
    expect(listed).toMatchObject({ version: '2.0', match: SOURCE })
    expect((await call('archive-entry', { ...listed.archive, entry: SOURCE })).text).toContain(
      '" €"',
    )
  })

  test("a stack frame finds a hosted class, and a cached one in the frame's version", async () => {
    const { hits } = await node.json('search', 'at app//app.Payslip$1.use(Payslip.java:2)')
    expect(hits).toMatchObject([{ artifactId: 'salaries', classes: ['app.Payslip'] }])
    for (const name of ['org.distant:json-core:1', 'org.distant:json-core:2']) {
      const files = await releaseOf(name, 'g:a:1', [['org/distant/json/Mapper.class', name]])
      upstream.answer(`${stemOf(name)}.jar`, { body: files['.jar'] })
      await node.send('GET', `/repository/public/${stemOf(name)}.jar`)
    }
    const find = async (more) =>
      (await call('find-class', { className: 'org.distant.json.Mapper$1', ...more })).libraries
    await expect.poll(() => find({})).toMatchObject([{ version: '2', isNamed: false }])
    expect(await find({ jar: 'json-core-1.jar' })).toMatchObject([{ version: '1', isNamed: true }])
  })

  test.each(['..', '1.4/../2.0', 'a:b', ' '])('the version %j is rejected', async (version) => {
    expect([400, 404]).toContain((await call('sources', { artifact: MONEY, version })).status)
    expect([400, 404]).toContain((await call('compare', { artifact: MONEY, from: version })).status)
  })
})

describe('access', () => {
  test('a user learns nothing about the artifacts that she may not read', async () => {
    const { token } = await node.json(
      'token',
      'create',
      'a',
      '--role',
      'read',
      '--group',
      'com.acme',
    )
    const compared = await call('compare', { artifact: MONEY }, token)
    expect(statuses(compared)).toEqual([
      'com.acme:checkout:3.2 affected',
      'com.acme:catalog:1.8 not-checked',
    ])
    expect(JSON.stringify(compared)).not.toMatch(/payroll|Payslip/)
    const ask = async (artifact) => {
      const path = `${stemOf(`${artifact}:5.0`)}-sources.jar`
      const responses = await Promise.all([
        call('compare', { artifact, from: '5.0', to: '5.0' }, token),
        call('sources', { artifact, version: '5.0' }, token),
        call('sources', { artifact, version: 'latest' }, token),
        call('archive-entry', { repository: 'releases', path, entry: 'app/Payslip.java' }, token),
      ])
      return responses.map(({ status, detail }) => `${status} ${detail?.replaceAll(artifact, '')}`)
    }
    expect(await ask('org.payroll:salaries')).toEqual(await ask('org.payroll:nothing'))
    const found = await call(
      'find-class',
      { className: 'app.Payslip', jar: 'salaries-5.0.jar' },
      token,
    )
    expect(found.libraries).toEqual([])
  })

  test('a blocked version is compared only as the old side, and without its sources', async () => {
    await deployCopy('com.acme:leak')
    const { archive } = await call('sources', { artifact: 'com.acme:leak', version: '1' })
    await node.json('block', 'com.acme:leak:1', '--reason', 'has a password')
    expect((await call('archive-entry', { ...archive, entry: SOURCE })).kind).toBe('blocked')
    const diff = (...versions) => node.run('diff', ...versions, '--patch', '--fail-on', 'breaking')
    const upgrade = await node.json('diff', 'com.acme:leak:1', '2')
    expect(upgrade.api).toBeDefined()
    expect(upgrade.sources).toBeUndefined()
    expect((await diff('com.acme:leak:1', '2')).stdout).not.toContain('@@')
    const { stdout, exitCode } = await diff('com.acme:leak:2', '1')
    expect(stdout).toContain('Compatibility was not checked.')
    expect(stdout).not.toContain('Money')
    expect(exitCode).toBe(1)
  })
})

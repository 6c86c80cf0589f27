/**
 * An untidy, real Nexus moves into three nodes. The administrator does what the plan and the
 * comparison say, and then Maven, Gradle and Ivy get the same files with only the port changed.
 */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { ClusterFixture } from '../../../support/fixture/cluster.ts'
import { basic, NEXUS_ADMIN, type Nexus } from '../../../support/fixture/nexus.ts'
import { temporaryDirectory } from '../../../support/fixture/server.ts'
import { Maven } from '../../../system/clients/maven.ts'
import { aether, pomOf } from '../../fixture.ts'
import { Publisher } from '../mirror/sides.ts'
import { buildAll } from './builds.ts'
import { CI, changeHosted, fillUntidily, INTERNAL, LEFTOVERS } from './untidy-nexus.ts'

const directory = temporaryDirectory()
const maven = new Maven(directory, '')

let nexus: Nexus
let central: Publisher
let cluster: ClusterFixture
let ivy: string
let before: Awaited<ReturnType<typeof buildAll>>
let plan: string

async function startNodesWith(setting: string) {
  await Promise.all(cluster.running().map((node) => node.stop()))
  for (const node of cluster.nodes.values()) {
    writeFileSync(node.config, `${setting}\n${readFileSync(node.config, 'utf8')}`)
  }
  await Promise.all([...cluster.nodes.values()].map((node) => node.start()))
  await Promise.all(cluster.running().map((node) => node.ready()))
}

function cli(line: string, stdin?: string) {
  const AETHER_TOKEN = cluster.credentials.Authorization.replace('Bearer ', '')
  const env = { AETHER_SERVER: cluster.node('a').origin, AETHER_TOKEN, HOME: directory }
  return aether(line.split(' '), { cwd: directory, env, stdin })
}

async function succeed(line: string, stdin?: string): Promise<string> {
  const { exitCode, stdout, stderr } = await cli(line, stdin)
  expect(exitCode, `${line}\n${stdout}${stderr}`).toBe(0)
  return stdout
}

/** A request of the CI account to another node than the one that migrates. */
function asCi(path: string, init: RequestInit = {}) {
  const url = `${cluster.node('b').origin}/repository/${path}`
  return fetch(url, { ...init, headers: { authorization: basic(CI) } })
}

const requestLog = () => join(nexus.data, 'log/request.log')

/** The steps of one migration, in their order. */
export function testSameBuilds(emptyNexus: () => Promise<Nexus>) {
  beforeAll(async () => {
    const vendor = await Publisher.start()
    ;[nexus, central] = await Promise.all([emptyNexus(), Publisher.start()])
    await fillUntidily(nexus, central, vendor)
    expect((await maven.fetchPlugins()).code).toBe(0)
    ivy = await maven.fetchLibraries(['org.apache.ivy:ivy:2.5.2'])
    before = await buildAll(maven, ivy, nexus.url)
    await vendor.upstream.close()
    // The builds have made Nexus ask for internal names.
    central.upstream.requests.length = 0

    const options = { directory: temporaryDirectory(), host: '127.0.0.1' }
    cluster = await ClusterFixture.found(['a', 'b', 'c'], options)
    // With `hosts` every request needs a token, on loopback too.
    await startNodesWith('hosts = ["repo.example"]')
    await cluster.authorize()
    const login = `default login ${NEXUS_ADMIN.name} password ${NEXUS_ADMIN.password}`
    writeFileSync(join(directory, '.netrc'), login)
  }, 20 * 60_000)

  afterAll(() => Promise.all([central?.upstream.close(), cluster?.close()]))

  test('the plan names what is stricter here, and how many requests it makes', async () => {
    const logged = () => readFileSync(requestLog(), 'utf8').split('"Aether/').length
    plan = await succeed(`migrate ${nexus.url} --dry-run`)
    expect(plan).toContain('aether claim share org.commons:commons-x --with maven-central')
    expect(plan).toMatch(/\bvendor\b.* maven-public .*\b503\b/)
    expect(plan).toMatch(/once-mixed.*jar: .*\bMixed\b/)
    expect(plan).toContain('challenge_anonymous = true')
    await startNodesWith(/realm = ".*"/.exec(plan)[0])

    const [, ...announced] = /(\d+) requests\b.* (\d+) \D*requests/.exec(plan)
    const requests = Number(announced[0]) + Number(announced[1])
    const earlier = logged()
    const { exitCode, stdout, stderr } = await cli(`migrate ${nexus.url} --yes --json`)
    expect(Math.abs(logged() - earlier - requests)).toBeLessThan(requests / 10)
    expect(exitCode, stderr).toBe(1)

    const { copy, answers } = JSON.parse(stdout)
    const missing = copy.missing.map(({ file }) => file.replace(`${nexus.url}/repository/`, ''))
    expect(missing.filter((it) => !it.endsWith('/maven-metadata.xml')).sort()).toEqual(LEFTOVERS)
    expect(answers.different).toMatchObject([
      { path: 'com/acme/core/maven-metadata.xml', why: expect.stringMatching(/^\D+ 1\.11$/) },
      {
        path: 'org/commons/commons-x/maven-metadata.xml',
        why: expect.stringMatching(/missing 1\.0, 2\.0$/),
      },
      { path: 'org/orm/orm/maven-metadata.xml', why: expect.stringMatching(/missing 5\.0\.1$/) },
    ])
    plan += answers.different.map(({ next }) => `${next}\n`).join('')
  })

  test('the named commands leave only the blocked files, and the last run undoes nothing', async () => {
    const commands = plan.match(/(?<=aether )(claim share org.*|repo set \S+ --offline|block \S+)/g)
    for (const command of new Set(commands)) {
      await succeed(command.startsWith('block') ? `${command} --reason unlisted` : command)
    }
    await nexus.put('maven-releases', 'com/acme/late/1/late-1.pom', pomOf('com.acme', 'late', '1'))
    await changeHosted(nexus, 'maven-releases', 'storage', { writePolicy: 'DENY' })
    const accepted = '--accept-leftovers 127.0.0.1.leftovers.txt'
    const last = JSON.parse(await succeed(`migrate ${nexus.url} --yes --json ${accepted}`))
    expect(last).toMatchObject({ changes: [], restrictions: 'waiting' })
    const blocked = ['jar', 'pom'].map((it) => ({ path: `com/acme/core/1.11/core-1.11.${it}` }))
    expect(last.answers).toMatchObject({ different: blocked, upstreams: [] })
    expect(last.answers.anonymous).toBeGreaterThan(0)
  })

  test("the reads in Nexus's log would pass, and their replay counts no use", async () => {
    const used = async () => {
      const url = `${cluster.node('a').origin}/service/rest/v1/assets?repository=maven-releases`
      const { items } = await (await fetch(url, { headers: cluster.credentials })).json()
      return items.map(({ lastDownloaded }) => lastDownloaded)
    }
    const earlier = await used()
    const { reads } = JSON.parse(
      await succeed(`migrate ${nexus.url} --replay ${requestLog()} --json`),
    )
    expect(reads).toBeGreaterThan(30)
    expect(await used()).toEqual(earlier)
  })

  test('Maven, Gradle and Ivy get the same files', async () => {
    const script = readFileSync(join(directory, '127.0.0.1.tokens.sh'), 'utf8')
    for (const [, line] of script.matchAll(/^aether (.*)/gm)) {
      const kept = line.startsWith('token create')
        ? ` --keep-password ${CI.name} --expires 30d`
        : ''
      await succeed(line + kept, CI.password)
    }
    expect(Object.keys(before.gradle)).toEqual(
      expect.arrayContaining(['commons-x-2.0.jar', 'orm-5.0.2.redhat-1.jar', 'core-1.10.jar']),
    )
    for (const jars of Object.values(before)) expect(Object.keys(jars).length).toBeGreaterThan(7)
    expect(await buildAll(maven, ivy, cluster.node('c').origin)).toEqual(before)
  })

  test('CI deploys, reads sites and new libraries, and no upstream has learnt a name', async () => {
    const deploy = { method: 'PUT', body: pomOf('com.acme', 'late', '2') }
    expect((await asCi('maven-releases/com/acme/late/2/late-2.pom', deploy)).status).toBe(201)
    expect((await asCi('maven-public/com/acme/late/1/late-1.pom')).status).toBe(200)
    expect((await asCi('maven-public/org/fresh/fresh/1.0/fresh-1.0.jar')).status).toBe(200)
    expect(await (await asCi('sites/core/index.html')).text()).toBe('<h1>Core</h1>')
    expect(central.upstream.requests.filter(({ path }) => INTERNAL.test(path))).toEqual([])
  })
}

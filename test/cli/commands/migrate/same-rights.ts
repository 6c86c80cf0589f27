/** A real Nexus is filled, migrated and stopped. Its builds and its people go on as before. */

import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { TEXTS } from '../../../../src/cli/commands/migrate/configuration-steps.ts'
import { SIGN_IN } from '../../../../src/migration/other-server.ts'
import { type Account, basic, NEXUS_ADMIN, type Nexus } from '../../../support/fixture/nexus.ts'
import { startServer, temporaryDirectory } from '../../../support/fixture/server.ts'
import { GROUP, Maven } from '../../../system/clients/maven.ts'
import { aether, pomOf } from '../../fixture.ts'
import { Publisher } from '../mirror/sides.ts'
import { closeArchive, configureCompany, PEOPLE } from './company.ts'

const directory = temporaryDirectory()
const [DEVELOPERS] = PEOPLE

const HOSTED = ['releases', 'snapshots', 'Third.Party', 'archive']
const GROUPS = ['com.acme.payments', 'com.acme.paymentsx', 'com.acme.oss.lib', 'com.acme']

/** A POM that no other repository has, so that a group shows whose it is. */
function pomIn(repository: string, group: string, number: string) {
  const artifact = `in-${repository.slice(0, 5).toLowerCase()}`
  const isSnapshot = repository === 'snapshots'
  const version = isSnapshot ? `${number}-SNAPSHOT` : number
  const name = `${artifact}-${isSnapshot ? `${number}-20240101.000000-1` : number}.pom`
  const path = `${group.replaceAll('.', '/')}/${artifact}/${version}/${name}`
  return { path, body: pomOf(group, artifact, version) }
}

/** All that each account can do to artifacts at a server, by any address. */
async function whatIsAllowed(url: string, accounts: readonly Account[], round: string) {
  const allowed = new Set<string>()
  for (const [at, account] of [undefined, ...accounts].entries()) {
    const who = account?.name ?? 'anonymous'
    const tries = async (what: string, method: string, path: string, body?: string) => {
      const headers = account ? { authorization: basic(account) } : {}
      const answer = await fetch(`${url}/repository/${path}`, { method, headers, body })
      await answer.arrayBuffer()
      // Anybody can leave out the password.
      if (answer.ok && !allowed.has(`anonymous ${what}`)) allowed.add(`${who} ${what}`)
    }
    for (const through of ['vendor', 'public']) {
      await tries('reads vendor', 'GET', `${through}/org/lib/lib/1.0/lib-1.0.jar`)
    }
    for (const [repository, group] of HOSTED.flatMap((it) => GROUPS.map((each) => [it, each]))) {
      const place = `${group} in ${repository}`
      for (const through of [repository, 'public']) {
        await tries(`reads ${place}`, 'GET', `${through}/${pomIn(repository, group, '1').path}`)
      }
      const { path, body } = pomIn(repository, group, `${round}.${at}`)
      await tries(`deploys ${place}`, 'PUT', `${repository}/${path}`, body)
      const victim = pomIn(repository, group, `0.${round}.${at}`)
      await tries(`deletes ${place}`, 'DELETE', `${repository}/${victim.path}`)
    }
  }
  return allowed
}

/** Builds that differ only in the address of their server. */
function buildsAt(url: string) {
  const maven = new Maven(join(directory, new URL(url).port), url)
  const mvn = async (account: Account, pom: string, ...args: string[]) => {
    const project = maven.project({ 'pom.xml': pom, 'src/main/resources/a.txt': 'a' })
    const server = `<id>aether</id><username>${account.name}</username><password>${account.password}</password>`
    const settings = join(project, 'servers.xml')
    writeFileSync(settings, `<settings><servers><server>${server}</server></servers></settings>`)
    const { code, output } = await maven.mvn(project, ['-C', '-gs', settings, ...args])
    expect(code, output.replace(/^\s+at .*\n/gm, '')).toBe(0)
  }
  const withClassifier = `<build><plugins><plugin><artifactId>maven-jar-plugin</artifactId><executions>
    <execution><id>extra</id><goals><goal>jar</goal></goals><configuration><classifier>extra</classifier></configuration></execution>
    </executions></plugin></plugins></build>`
  const needs = [
    [GROUP, 'lib', '1.0', 'extra'],
    [GROUP, 'lib', '[1.0]', ''],
    [GROUP, 'next', '2.0-SNAPSHOT', 'extra'],
    ['org.lib', 'lib', '1.0', ''],
  ].map(
    ([group, artifact, version, classifier]) =>
      `<dependency><groupId>${group}</groupId><artifactId>${artifact}</artifactId><version>${version}</version><classifier>${classifier}</classifier></dependency>`,
  )
  const body = `<dependencies>${needs.join('')}</dependencies>`
  return {
    maven,
    deploy: (account: Account, artifactId: string, version: string) =>
      mvn(account, maven.pom({ artifactId, version, body: withClassifier }), 'deploy'),
    buildApp: () =>
      mvn(DEVELOPERS, maven.pom({ artifactId: 'app', version: '1-SNAPSHOT', body }), 'deploy'),
  }
}

export function testSameRights(emptyNexus: () => Promise<Nexus>) {
  test('builds and rights survive a migration', { timeout: 1_200_000 }, async () => {
    const [nexus, vendor] = await Promise.all([emptyNexus(), Publisher.start()])
    onTestFinished(() => vendor.upstream.close())
    vendor.artifact('org.lib:lib:1.0')
    await configureCompany(nexus, vendor.upstream.url)
    const victims = ['2', '3'].flatMap((round) => [0, 1, 2, 3, 4].map((at) => `0.${round}.${at}`))
    for (const repository of HOSTED) {
      for (const [group, number] of GROUPS.flatMap((it) => ['1', ...victims].map((n) => [it, n]))) {
        const { path, body } = pomIn(repository, group, number)
        await nexus.put(repository, path, body)
      }
    }
    await closeArchive(nexus)
    const before = buildsAt(nexus.url)
    expect((await before.maven.fetchPlugins()).code).toBe(0)
    await before.deploy(NEXUS_ADMIN, 'lib', '1.0')
    await before.deploy(DEVELOPERS, 'next', '2.0-SNAPSHOT')
    await before.buildApp()
    const allowedBefore = await whatIsAllowed(nexus.url, PEOPLE, '2')

    // With `hosts` every request needs a token, on loopback too.
    const server = await startServer({ env: { AETHER_HOSTS: 'repo.example' } })
    const env = { AETHER_SERVER: server.url, AETHER_TOKEN: server.token }
    const cli = (line: string, options = {}) =>
      aether(line.split(' '), { cwd: directory, env, ...options })
    const blind = await cli(`migrate ${nexus.url} --user developers`, {
      stdin: DEVELOPERS.password,
    })
    expect(blind).toMatchObject({
      exitCode: 1,
      stderr: expect.stringContaining(SIGN_IN),
    })

    const migrate = `migrate ${nexus.url} --yes`
    const NETRC = join(directory, 'netrc')
    writeFileSync(NETRC, `machine 127.0.0.1 login admin password ${NEXUS_ADMIN.password}`)
    const first = await cli(migrate, { env: { ...env, NETRC } })
    expect(first.exitCode, first.stdout + first.stderr).toBe(0)
    expect(first.stdout).toContain(TEXTS.cleanup.waiting)
    expect((await cli('repo list')).stdout).not.toContain('keep-used')
    const withPassword = { ...env, NETRC, PARTNER_PASSWORD: 'secret' }
    const second = await cli(migrate, { env: withPassword, isTyped: true, stdin: 'y\n' })
    expect(second.stdout, second.stderr).toMatch(/\b0 versions/)
    expect(second.stdout).toContain(TEXTS.cleanup.set)
    expect((await cli('config plan 127.0.0.1.toml')).exitCode).toBe(0)
    await Promise.all([nexus.stop(), vendor.upstream.close()])

    const script = readFileSync(join(directory, '127.0.0.1.tokens.sh'), 'utf8')
    for (const [, line] of script.matchAll(/^aether (.*)/gm)) {
      const person = PEOPLE.find(({ name }) => line.startsWith(`token create ${name} `))
      const kept = person ? ` --keep-password ${person.name} --expires 30d` : ''
      const ran = await cli(line + kept, { stdin: person?.password })
      expect(ran.exitCode, ran.stderr).toBe(0)
    }
    const after = buildsAt(server.url)
    await after.buildApp()
    await after.deploy(DEVELOPERS, 'next', '2.0-SNAPSHOT')
    await after.deploy({ name: 'admin', password: server.token }, 'lib', '1.1')

    const allowedAfter = await whatIsAllowed(server.url, PEOPLE, '3')
    expect([...allowedAfter.difference(allowedBefore)]).toEqual([])
    // The plan has named these two losses.
    const lost = GROUPS.flatMap((group) => [
      `payments reads ${group} in archive`,
      `dropbox deploys ${group} in Third.Party`,
    ])
    expect(allowedBefore.difference(allowedAfter)).toEqual(new Set(lost))
    expect(first.stdout).toMatch(/role dropbox .*selector no-sources/s)
    expect(allowedAfter).toContain('janitors deletes com.acme in Third.Party')

    for (const { name } of PEOPLE.filter((it) => script.includes(`token create ${it.name} `))) {
      const [ofRole, ofToken] = await Promise.all(
        [`group:${name}`, `token:${name}`].map(async (subject) => {
          const { stdout } = await cli(`access check ${subject} read --json`)
          const all = JSON.parse(stdout)
          const own = [...all.permissions, ...(all.artifactPermissions ?? [])]
          return new Set(own.map((it) => `${it.action} ${it.repository} ${it.groupId}`))
        }),
      )
      expect([...ofRole.difference(ofToken)]).toEqual([])
      expect(
        [...ofToken.difference(ofRole)].filter((it) => !ofRole.has(it.replace('deploy', 'delete'))),
      ).toEqual([])
    }
    await server.stop()
  })
}

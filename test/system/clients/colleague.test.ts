/** People and CI jobs that have only Node, a JDK and Maven, and get `aether` from their server. */
import { once } from 'node:events'
import { mkdirSync, renameSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { startIssuer } from '../../node/access/ci-issuer.ts'
import { type Actor, pomPath, startCompany } from '../../node/access/fixture.ts'
import { MAVEN_OPTS } from '../../support/fixture/jvm.ts'
import { temporaryDirectory } from '../../support/fixture/server.ts'
import { Workstation } from '../../support/fixture/workstation.ts'
import { manualBlocks } from '../package/steps.ts'
import { GROUP, Maven, missingMaven } from './maven.ts'

describe.skipIf(missingMaven() !== undefined)('in an empty home', () => {
  let admin: Actor
  let maven: Maven
  let issuer: Awaited<ReturnType<typeof startIssuer>>

  beforeAll(async () => {
    ;({ admin } = await startCompany())
    maven = new Maven(temporaryDirectory(), admin.url)
    expect((await maven.fetchPlugins()).code).toBe(0)
    issuer = await startIssuer()
    await admin.ok(
      `trust add ci --issuer ${issuer.url} --claim sub=job --role deploy --group ${GROUP}`,
    )
    await admin.ok('grant trust:ci read')
  }, 600_000)
  afterAll(() => issuer.close())

  /** Maven's plugins are there already, since the server has no upstream. */
  function newMachine(): Workstation {
    const machine = new Workstation(['java', 'mvn'])
    mkdirSync(join(machine.home, '.m2'))
    renameSync(maven.localRepository(), join(machine.home, '.m2/repository'))
    // Java ignores HOME.
    machine.env['MAVEN_OPTS'] = `${MAVEN_OPTS} -Duser.home=${machine.home}`
    return machine
  }

  const projectOf = (artifactId: string, version: string) =>
    maven.project({ 'pom.xml': maven.pom({ artifactId, version }) })

  const isReleased = async (artifactId: string) =>
    (await admin.status(`releases/${pomPath(`${GROUP}:${artifactId}:1.0`)}`)) === 200

  const example = (heading: string) =>
    manualBlocks('repository/ci-pipelines.md', heading, 'yaml')[0].replaceAll(
      'https://repo.example.com',
      admin.url,
    )

  test('a colleague gets from an invitation to a release with three lines', async () => {
    await admin.ok(`grant group:developers deploy --group ${GROUP}`)
    const { stdout: link, stderr } = await admin.run('user add ann --member-of developers')
    const [install, login] = stderr.match(/^ {2}\S.*/gm)
    const machine = newMachine()
    await machine.ok(install)
    await machine.ok(login.replace('<link>', link.trim()), { stdin: 'correct horse battery\n' })
    await machine.ok('aether stage run -- mvn deploy', { cwd: projectOf('by-hand', '1.0') })
    expect(await isReleased('by-hand')).toBe(true)
  })

  test('the steps of the GitHub Actions example run', async () => {
    const tokenService = createServer(async (request, response) => {
      const aud = new URL(request.url, 'http://host').searchParams.get('audience')
      response.end(JSON.stringify({ value: await issuer.sign({ sub: 'job', aud }) }))
    })
    await once(tokenService.listen(0, '127.0.0.1'), 'listening')
    onTestFinished(() => void tokenService.close())
    const machine = newMachine()
    Object.assign(machine.env, {
      AETHER_SERVER: admin.url,
      ACTIONS_ID_TOKEN_REQUEST_URL: `http://127.0.0.1:${tokenService.address().port}/?v=2`,
      GITHUB_ENV: join(machine.home, 'github-env'),
    })
    const steps = example('Deploy from GitHub Actions').matchAll(/run: \|?(.*(?:\n {10}.*)*)/g)
    const [install, signIn, verify, snapshot, release] = [...steps].map(([, script]) => script)
    await machine.ok(install)
    await machine.ok(signIn)
    const [settings] = /<settings[ >].*<\/settings>/s.exec(await admin.ok('setup maven'))
    for (const [step, version] of [
      [verify, '1.0-SNAPSHOT'],
      [snapshot, '1.0-SNAPSHOT'],
      [release, '1.0'],
    ]) {
      const cwd = projectOf('github', version)
      writeFileSync(join(cwd, 'ci-settings.xml'), settings)
      await machine.ok(`set -a; . "$GITHUB_ENV"; ${step}`, { cwd })
    }
    expect(await admin.ok(`versions ${GROUP}:github`)).toContain('1.0-SNAPSHOT')
    expect(await isReleased('github')).toBe(true)
  })

  test('the jobs of the GitLab example run', async () => {
    const pipeline = example('Deploy from GitLab CI')
    // The machine has what the example gets with apt-get.
    const before = pipeline.match(/(?<=^ {4}- )(?!apt-get).*/gm).join('\n')
    for (const script of pipeline.match(/(?<=^ {2}script: ).*/gm)) {
      const machine = newMachine()
      machine.env['AETHER_SERVER'] = admin.url
      machine.env['AETHER_TOKEN'] = await issuer.sign({ sub: 'job', aud: admin.url })
      const cwd = projectOf('gitlab', script.includes('stage') ? '1.0' : '1.0-SNAPSHOT')
      await machine.ok(`${before}\n${script}`, { cwd })
    }
    expect(await admin.ok(`versions ${GROUP}:gitlab`)).toContain('1.0-SNAPSHOT')
    expect(await isReleased('gitlab')).toBe(true)
  })
})

/** A real Maven build through the manual's HAProxy, while a machine loses its link. */
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFailed, onTestFinished, test } from 'vitest'
import { missingForBed, PUBLIC_URL, TestBed, until } from '../hosts/bed.ts'
import { GROUP, GROUP_PATH, missingMaven } from './maven.ts'

const missing = missingForBed() ?? missingMaven()
const isRequired = process.env['AETHER_REQUIRE_CLIENTS'] === '1'

/** Maven downloads imported POMs one by one, and needs no plugins for them. */
const BOMS = Array.from({ length: 40 }, (_, at) => `bom${at + 1}`)

/** Ends a build that waits on a dead connection, which takes HAProxy five minutes. */
const BUILD_SECONDS_MAX = 240

const coordinatesOf = (name) =>
  `<groupId>${GROUP}</groupId><artifactId>${name}</artifactId><version>1</version>`
const pomOf = (name, body = '') =>
  `<project><modelVersion>4.0.0</modelVersion>${coordinatesOf(name)}<packaging>pom</packaging>${body}</project>`

test('a build continues to download when a machine vanishes without a reset', {
  tags: ['ci'],
}, async ({ skip }) => {
  skip(missing !== undefined && !isRequired, `the test bed of hosts is left out: ${missing}`)
  expect(missing).toBeUndefined()
  const bed = new TestBed()
  let complaints = ''
  onTestFailed(() => console.log(complaints))
  onTestFinished(() => {
    complaints = bed.complaints()
    return bed.close()
  })
  await bed.prepare()
  await bed.startRepository()
  await prepareBuild(bed)

  const { client } = bed
  const flags = '-B -s settings.xml -Dmaven.repo.local=local -Djavax.net.ssl.trustStore=trust.jks'
  const script = `echo $$ >maven.pid; exec mvn ${flags} validate 2>&1`
  const command = ['timeout', `${BUILD_SECONDS_MAX}`, 'sh', '-c', script]
  const env = { PATH: process.env['PATH'], MAVEN_OPTS: '-XX:TieredStopAtLevel=1 -Xmx256m' }
  const maven = client.spawn(command, { asRoot: true, env })
  const ended = once(maven, 'close')
  let output = ''
  const hasUsedAllNodes = new Promise((resolve) => {
    maven.stdout.on('data', (text) => {
      output += text
      if (/Downloaded.*bom6-1/.test(output)) resolve()
    })
  })
  await Promise.race([hasUsedAllNodes, ended])
  expect(output).toMatch(/Downloaded.*bom6-1/)

  // Maven is held meanwhile, or it could finish first.
  await client.administer('kill -STOP $(cat maven.pid)')
  await bed.network.machine('c').administer('ip link set eth0 down')
  expect(output).not.toContain(BOMS.at(-3))
  await client.administer('kill -CONT $(cat maven.pid)')

  const [code] = await ended
  expect(code, output).toBe(0)
  expect(output).toContain('BUILD SUCCESS')
})

/** Deploys the POMs, and writes a project that imports them to the client's directory. */
async function prepareBuild(bed: TestBed): Promise<void> {
  const { client, authority, token } = bed
  const write = (name, text) => writeFileSync(join(client.directory, name), text)
  for (const name of BOMS) write(`${name}.pom`, pomOf(name))
  const uploads = BOMS.flatMap((name) => [
    '-T',
    `${name}.pom`,
    `${PUBLIC_URL}/repository/releases/${GROUP_PATH}/${name}/1/${name}-1.pom`,
  ])
  await until(async () => (await bed.curl(['-u', `:${token}`, ...uploads])).stderr || undefined)
  await bed.untilFullStrength()
  const imports = BOMS.map(
    (name) =>
      `<dependency>${coordinatesOf(name)}<type>pom</type><scope>import</scope></dependency>`,
  )
  const managed = `<dependencies>${imports.join('')}</dependencies>`
  write('pom.xml', pomOf('app', `<dependencyManagement>${managed}</dependencyManagement>`))
  const mirror = `<id>aether</id><mirrorOf>*</mirrorOf><url>${PUBLIC_URL}/repository/releases</url>`
  const server = `<id>aether</id><username>token</username><password>${token}</password>`
  write(
    'settings.xml',
    `<settings><mirrors><mirror>${mirror}</mirror></mirrors><servers><server>${server}</server></servers></settings>`,
  )
  const store = '-keystore trust.jks -storetype jks -storepass public'
  await client.administer(`keytool -importcert -noprompt -file ${authority} ${store}`)
}

/**
 * A journey on the test bed of three hosts, while all their traffic is captured.
 * @module-tag full-size
 */

import { randomUUID } from 'node:crypto'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFailed, onTestFinished, test } from 'vitest'
import { shellWord } from '../../../src/base/shell-word.ts'
import { temporaryDirectory } from '../../support/fixture/server.ts'
import {
  BALANCER,
  BLUEPRINT,
  missingForBed,
  NODES,
  PUBLIC_URL,
  TestBed,
  until,
} from '../hosts/bed.ts'
import { Clients, failureOf } from '../hosts/clients.ts'
import { Operator } from '../hosts/manual.ts'
import { missingForSystemd } from '../package/machine.ts'
import { SETUP_MS } from '../package/steps.ts'
import { GROUP, Maven, missingMaven, run } from './maven.ts'

const missing = missingForBed() ?? missingMaven()
const isRequired = process.env['AETHER_REQUIRE_CLIENTS'] === '1'

const MARKER = `marker-${randomUUID()}`

test('builds and all services work across three hosts, and nothing crosses in the clear', async ({
  skip,
}) => {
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
  const captured = await bed.network.capture()
  const plugins = new Maven(temporaryDirectory(), PUBLIC_URL).fetchPlugins()
  await bed.start()
  expect(await plugins).toMatchObject({ code: 0 })

  await buildThroughBalancer(bed)
  await useEachService(bed)
  await expect(bed.aether('stop')).rejects.toThrow('aether stop --node')

  // The application's printed URL has no TLS, so this request shows that the capture sees all.
  const [url] = JSON.parse(await bed.aether('blueprint', 'status', BLUEPRINT, '--json')).urls
  expect(url).toBe('http://repo.example.com:8000/echo/')
  const control = `control-${randomUUID()}`
  await until(async () => (await bed.curl(['--data', control, url])).stderr || undefined)
  await until(() => (captured().includes(control) ? undefined : 'the capture lacks a request'))
  const keyOf = (file: string) => readFileSync(join(bed.directory, 'a', file), 'utf8').trim()
  const secrets = [MARKER, bed.token, keyOf('cluster.secret'), keyOf('encryption.key')]
  const frames = captured()
  expect(secrets.filter((text) => formsOf(text).some((form) => frames.includes(form)))).toEqual([])
})

test('the manual replaces the first node and restores everything, under the systemd unit', {
  timeout: SETUP_MS,
}, async ({ skip }) => {
  const reason = missing ?? missingForSystemd()
  skip(reason !== undefined && !isRequired, `the test bed of hosts is left out: ${reason}`)
  const bed = new TestBed()
  const operator = new Operator(bed)
  let journals = ''
  onTestFailed(() => console.log(journals))
  onTestFinished(() => bed.close())
  await bed.prepare()
  onTestFinished(() => operator.close())
  await operator.install()
  onTestFinished(async () => {
    for (const name of NODES) journals += `${(await operator.journalOf(name)).slice(-2_000)}\n`
  })
  expect(await new Maven(temporaryDirectory(), PUBLIC_URL).fetchPlugins()).toMatchObject({
    code: 0,
  })
  await operator.type('a', 'aether cluster init --advertise a.example.com')
  await operator.type('a', 'systemctl restart aether')
  await bed.startBalancer()
  for (const name of ['b', 'c']) {
    await operator.type('client', 'aether cluster invite')
    await operator.type(name, 'aether cluster join a.example.com:8090/5f0c…')
    await operator.type(name, 'systemctl start aether')
  }
  await bed.untilFullStrength()
  const { token } = JSON.parse(
    await bed.aether('token', 'create', 'ci', '--role', 'deploy', '--json'),
  )
  await deployWith(await mavenOnClient(bed, token), 'first')

  await operator.loseDisk('a')
  await deployWith(await mavenOnClient(bed, token), 'second', 'first')
  await operator.follow('operate/high-availability.md', 'Replace a node')
  await bed.untilFullStrength()
  await deployWith(await mavenOnClient(bed, token), 'third', 'second')

  await operator.type('client', 'aether backup create /mnt/backup --key backup.key')
  await Promise.all(NODES.map((name) => operator.loseDisk(name)))
  await operator.follow('operate/backup.md', 'Restore a whole cluster')
  await bed.untilFullStrength()
  const output = await deployWith(await mavenOnClient(bed, token), 'fourth', 'third')
  expect(output).toMatch(/Downloaded from aether: \S+first-1.0.jar/)
})

/** Deploys a library that may depend on an earlier one. Resolves with Maven's output. */
async function deployWith(maven: Maven, artifactId: string, needs?: string): Promise<string> {
  const coordinates = `<groupId>${GROUP}</groupId><artifactId>${needs}</artifactId><version>1.0</version>`
  const body = needs ? `<dependencies><dependency>${coordinates}</dependency></dependencies>` : ''
  const project = maven.project({ 'pom.xml': maven.pom({ artifactId, version: '1.0', body }) })
  const { code, output } = await maven.mvn(project, ['deploy'])
  expect(code, output).toBe(0)
  return output
}

async function buildThroughBalancer(bed: TestBed): Promise<void> {
  const made = await bed.aether('token', 'create', 'ci', '--role', 'deploy', '--json')
  const maven = await mavenOnClient(bed, JSON.parse(made).token)
  const library = maven.project({
    'pom.xml': maven.pom({ artifactId: MARKER, version: '1.0' }),
    'src/main/resources/marker.txt': MARKER,
  })
  const deployed = await maven.mvn(library, ['deploy'])
  expect(deployed.code, deployed.output).toBe(0)
  const coordinates = `<groupId>${GROUP}</groupId><artifactId>${MARKER}</artifactId><version>1.0</version>`
  const body = `<dependencies><dependency>${coordinates}</dependency></dependencies>`
  const user = maven.project({ 'pom.xml': maven.pom({ artifactId: 'user', version: '1.0', body }) })
  const built = await maven.mvn(user, ['compile'])
  expect(built.code, built.output).toBe(0)
  expect(built.output).toContain(`Downloaded from aether: ${PUBLIC_URL}/repository/public`)

  const audited = async () => {
    const { entries } = JSON.parse(await bed.aether('audit', '--json'))
    const own = entries.filter(({ by, subject }) => by === 'ci' || /^token .*\bci\b/.test(subject))
    return new Set(own.map(({ by, from }) => `${by === 'ci' ? 'build' : 'administrator'} ${from}`))
  }
  const { address } = bed.client
  await expect.poll(audited).toEqual(new Set([`administrator ${address}`, `build ${address}`]))
}

async function mavenOnClient({ client, authority }: TestBed, token: string): Promise<Maven> {
  const cwd = temporaryDirectory()
  const store = ['-keystore', 'trust.jks', '-storetype', 'jks', '-storepass', 'public']
  await run('keytool', ['-importcert', '-noprompt', '-file', authority, ...store], { cwd })
  const server = `<server><id>aether</id><username>ci</username><password>${token}</password></server>`
  writeFileSync(join(cwd, 'settings.xml'), `<settings><servers>${server}</servers></settings>`)
  const options = `-s ${cwd}/settings.xml -Djavax.net.ssl.trustStore=${cwd}/trust.jks`
  const script = `#!/bin/sh\nexec ${client.prefix.map(shellWord).join(' ')} env -C "$PWD" mvn ${options} "$@"\n`
  writeFileSync(join(cwd, 'mvn'), script, { mode: 0o755 })
  return new Maven(cwd, PUBLIC_URL, join(cwd, 'mvn'))
}

/** What one node leads, two others have to ask it for. */
async function useEachService(bed: TestBed): Promise<void> {
  const clients = new Clients(bed)
  await clients.prepare()
  const value = MARKER.repeat(2_000)
  for (const [at, via] of NODES.entries()) {
    const other = NODES[(at + 1) % NODES.length]!
    for (const store of [clients.artifacts, clients.objects, clients.cache]) {
      await until(() => failureOf(store.write(via, `key-${via}`, value)))
      await expect.poll(() => store.read(other, `key-${via}`)).toBe(value)
    }
    await until(() => failureOf(clients.append(via, `${MARKER} ${via}`)))
    await until(() => failureOf(clients.echo(via, value)))
  }
  for (const via of NODES) {
    const values = async () => new Set((await clients.messages(via)).map(({ value }) => value))
    await expect.poll(values).toEqual(new Set(NODES.map((each) => `${MARKER} ${each}`)))
  }
  expect(await bed.aether('files', 'key', BLUEPRINT)).toContain(`=${PUBLIC_URL}:9000\n`)
  await expect.poll(() => clients.objects.read(BALANCER, 'key-a')).toBe(value)
}

/** The text itself, and what Base64 makes of it after each number of bytes before it. */
function formsOf(text: string): string[] {
  return [text, ...[0, 1, 2].map((skipped) => btoa(text.slice(skipped)).slice(0, 32))]
}

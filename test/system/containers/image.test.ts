import { chmodSync } from 'node:fs'
import {
  GenericContainer,
  Network,
  type StartedNetwork,
  type StartedTestContainer,
  Wait,
} from 'testcontainers'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { sendRequest } from '../../support/fixture/cluster.ts'
import { temporaryDirectory } from '../../support/fixture/server.ts'
import { IMAGE } from './cluster.ts'
import { docker } from './docker.ts'

let network: StartedNetwork
let container: StartedTestContainer

beforeAll(async () => {
  // Its own, for the engine may have no other.
  network = await new Network().start()
  container = await new GenericContainer(IMAGE)
    .withNetwork(network)
    .withExposedPorts(8080)
    .withResourcesQuota({ memory: 0.5, cpu: 1 })
    .withWaitStrategy(Wait.forHttp('/health/ready', 8080))
    .start()
})

afterAll(async () => {
  await container?.stop()
  await network?.stop()
})

test('runs as a user without rights, who can write only to the data directory and /tmp', async () => {
  const program = `
    const { accessSync, constants, statSync } = require('node:fs')
    const mayWrite = (path) => { try { accessSync(path, constants.W_OK); return true } catch { return false } }
    const paths = ['/var/lib/aether', '/etc/aether', '/opt/aether', '/usr/bin/node', '/tmp']
    console.log(JSON.stringify({ user: process.getuid(), writable: paths.filter(mayWrite) }))`
  const { output } = await container.exec(['node', '-e', program])
  expect(JSON.parse(output)).toEqual({ user: 10_001, writable: ['/var/lib/aether', '/tmp'] })
})

test('has the command line, on the Node that it brings', async () => {
  const { output, exitCode } = await container.exec(['aether', 'version'])
  expect(output).toMatch(/^aether \d+\.\d+\.\d+ \(Node 26\./)
  expect(exitCode).toBe(0)
})

test('passes the check that precedes a rolling restart', async () => {
  expect(await container.exec(['aether', 'start', '--check'])).toMatchObject({ exitCode: 0 })
})

test('names its uid when it cannot write to a volume', async () => {
  const folder = temporaryDirectory()
  chmodSync(folder, 0o755)
  const start = (flags: string) => docker(`run --rm --network none ${flags} ${IMAGE}`)
  await expect(start(`--volume ${folder}:/var/lib/aether`)).rejects.toThrow('uid 10001')
  await expect(start('--user 1234')).rejects.toThrow('uid 1234')
})

test('has OCI labels, and an SBOM with its system libraries', async () => {
  expect(container.getLabels()['org.opencontainers.image.version']).toBe(IMAGE.split(':')[1])
  const program =
    "require('/opt/aether/dist/sbom/aether.cdx.json').components.map(({ name }) => name).join()"
  const { output } = await container.exec(['node', '-p', program])
  expect(output.split(',')).toEqual(expect.arrayContaining(['node', 'hono', 'libc6']))
})

test('serves the manual', async () => {
  const url = `http://${container.getHost()}:${container.getMappedPort(8080)}/console/manual/`
  expect((await sendRequest(url)).status).toBe(200)
})

test('lets nobody in without a token', async () => {
  const url = `http://${container.getHost()}:${container.getMappedPort(8080)}/repository/releases/`
  expect((await sendRequest(url)).status).toBe(401)
})

import { execFile } from 'node:child_process'
import { once } from 'node:events'
import { cpSync, existsSync, writeFileSync } from 'node:fs'
import { connect, createServer } from 'node:net'
import { join } from 'node:path'
import { pipeline } from 'node:stream'
import { promisify } from 'node:util'
import { describe, expect, test } from 'vitest'
import { readRecord } from '../../../../src/platform/runner/record.disk.ts'
import { listProcesses } from '../../../../src/platform/runner/system/process-table.process.ts'
import { until } from '../../../platform/cluster/site.ts'
import { ClusterFixture } from '../../../support/fixture/cluster.ts'
import { cleanEnvironment } from '../../../support/fixture/environment.ts'
import { freePort } from '../../../support/fixture/port.ts'
import { startServer, temporaryDirectory } from '../../../support/fixture/server.ts'
import { aether, writeJar } from '../../fixture.ts'

const LAUNCHER = join(import.meta.dirname, '../../../../bin/aether.mjs')

/** A node in a directory of its own, with a router and an instance. */
async function busyNode() {
  const cwd = temporaryDirectory()
  writeFileSync(join(cwd, 'aether.toml'), `[routing]\nport = ${await freePort()}\n`)
  const server = await startServer({ data: join(cwd, 'data'), cwd })
  const env = { AETHER_SERVER: server.url, AETHER_TOKEN: server.token }
  const jar = await writeJar(cwd, 'app.jar', {
    'META-INF/MANIFEST.MF': 'Slice-Artifact: com.acme:app:1.0\nSlice-Main: main.mjs\n\n',
    'main.mjs': "export default { fetch: () => new Response('up') }",
  })
  const ran = await aether(['run', jar, '--min-healthy-time', '0'], { env, cwd })
  expect(ran.exitCode, ran.stderr).toBe(0)
  await until(() => readRecord(server.data).instances.length === 2)
  const { runner, instances } = readRecord(server.data)
  const pids = [server.pid, runner.pid, ...instances.map(({ pid }) => pid)]
  const running = async () => (await listProcesses()).filter(({ pid }) => pids.includes(pid))
  const address = /http:\S+\/app\//.exec(ran.stdout)[0]
  return { server, cwd, env, runner, running, address }
}

/** In a process of its own, since the settings are those of the working directory. */
async function stopIn(cwd: string, variables = {}) {
  const env = { ...cleanEnvironment(), XDG_CONFIG_HOME: cwd, ...variables }
  const args = [LAUNCHER, 'stop', '--json']
  return JSON.parse((await promisify(execFile)(process.execPath, args, { cwd, env })).stdout)
}

describe.concurrent('aether stop', () => {
  test('ends the server with all that it runs, for administrators only', async () => {
    const { server, cwd, env, running, address } = await busyNode()
    const made = await aether(['token', 'create', 'ci', '--role', 'deploy', '--json'], { env })
    const { token } = JSON.parse(made.stdout)
    const refused = await aether(['stop', '--token', token], { env })
    expect(refused).toMatchObject({ exitCode: 1, stderr: expect.stringContaining('403') })
    expect((await fetch(`${server.url}/api/v1/stop`, { method: 'POST' })).status).toBe(401)
    expect(await running()).toHaveLength(4)

    const stopped = await aether(['stop', '--json'], { env })
    expect(await running()).toEqual([])
    expect(JSON.parse(stopped.stdout)).toEqual({ url: server.url, stopped: true })
    expect(await server.exited).toEqual({ code: 0, signal: null })
    expect(server.output.stderr).toMatch(/"by":"admin".*stopping/)

    await startServer({ data: server.data, cwd })
    await until(async () => (await fetch(address).catch(() => undefined))?.status === 200)
  })

  test('finds the node of the working directory, whatever its port', async () => {
    const { server, cwd, running } = await busyNode()
    expect(await stopIn(cwd)).toEqual({ data: server.data, stopped: true })
    expect(await running()).toEqual([])
    const again = await aether(['stop', '--data', server.data, '--json'])
    expect(again.exitCode).toBe(0)
    expect(JSON.parse(again.stdout)).toEqual({ data: server.data, stopped: false })
  })

  test('ends what a node that was stopped as a service has left running', async () => {
    const { server, cwd, env, running } = await busyNode()
    await server.stop()
    const elsewhere = { ...env, AETHER_SERVER: `http://127.0.0.1:${await freePort()}` }
    await expect(stopIn(cwd, elsewhere)).rejects.toMatchObject({
      code: 3,
      stdout: expect.stringContaining('aether stop --data'),
    })
    expect(await running()).toHaveLength(3)
    expect(await stopIn(cwd, env)).toEqual({ data: server.data, stopped: true })
    expect(await running()).toEqual([])
  })

  test('ends a frozen runner too, and nothing for a copy of the data directory', async () => {
    const { server, cwd, runner, running } = await busyNode()
    const copy = join(cwd, 'copy')
    for (const file of ['node-process.json', 'runner/processes.json']) {
      cpSync(join(server.data, file), join(copy, file))
    }
    const { stdout } = await aether(['stop', '--data', copy, '--json'])
    expect(JSON.parse(stdout)).toEqual({ data: copy, stopped: false })
    expect(await running()).toHaveLength(4)
    process.kill(runner.pid, 'SIGSTOP')
    expect(await aether(['stop', '--data', server.data])).toMatchObject({ exitCode: 0 })
    expect(await running()).toEqual([])
  })

  test('ends a node that waits for a quorum', async ({ onTestFinished }) => {
    const directory = temporaryDirectory()
    const cluster = await ClusterFixture.found(['n1', 'n2', 'n3'], { directory })
    onTestFinished(() => cluster.close())
    const node = cluster.node('n1')
    await node.start()
    await until(() => existsSync(join(node.data, 'node-process.json')))
    const ended = node.ends()
    const overHttp = await aether(['stop', '--server', node.origin, '--token', 'unknown'])
    expect(overHttp).toMatchObject({ exitCode: 1, stderr: expect.stringContaining('--data') })
    expect(await aether(['stop', '--config', node.config])).toMatchObject({ exitCode: 0 })
    expect(await ended).toEqual({ code: 0, signal: null })
  })

  test('ends no node of several by chance, and names the one that it ends', async ({
    onTestFinished,
  }) => {
    const cluster = await ClusterFixture.found(['n1', 'n2'], { directory: temporaryDirectory() })
    onTestFinished(() => cluster.close())
    const [n1, n2] = [cluster.node('n1'), cluster.node('n2')]
    await Promise.all([n1.start(), n2.start()])
    await cluster.authorize()
    const balancer = createServer((client) => {
      pipeline(client, connect(n1.httpPort, n1.host), client, () => {})
    }).listen(await freePort(), '127.0.0.1')
    onTestFinished(() => void balancer.close())
    await once(balancer, 'listening')
    const env = {
      AETHER_SERVER: `http://127.0.0.1:${balancer.address().port}`,
      AETHER_TOKEN: cluster.credentials['Authorization'].replace('Bearer ', ''),
    }
    expect(await aether(['stop'], { env })).toMatchObject({
      exitCode: 1,
      stderr: expect.stringMatching(/\bn1\b[\s\S]*stop --node n1/),
    })
    const stop = async (...flags) =>
      JSON.parse((await aether(['stop', ...flags, '--json'], { env })).stdout)
    expect((await stop('--node', 'n2')).error).toMatchObject({ cause: 'other-node' })
    expect(cluster.running()).toHaveLength(2)
    expect(await stop('--node', 'n1')).toMatchObject({ node: 'n1', stopped: true })
    expect(await stop('--server', n2.origin)).toMatchObject({ node: 'n2', stopped: true })
  })

  test('names a directory that is missing, and flags that do not go together', async () => {
    const data = join(temporaryDirectory(), 'missing')
    expect(await aether(['stop', '--data', data])).toMatchObject({
      exitCode: 1,
      stderr: expect.stringContaining(`${data}: `),
    })
    const server = `http://127.0.0.1:${await freePort()}`
    expect((await aether(['stop', '--data', data, '--server', server])).exitCode).toBe(2)
  })
})

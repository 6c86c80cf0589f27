/** Real nodes with `[storage]`, and backups to `s3://`, as an administrator uses them. */
import { cpSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { Admin, bytesOf, filesIn, jarPath, MiB, sha256, startNode } from '../../backup/fixture.ts'
import { ClusterFixture } from '../../support/fixture/cluster.ts'
import { rounds } from '../../support/fixture/seed.ts'
import { temporaryDirectory } from '../../support/fixture/server.ts'
import { BUCKET, SERVERS, startStore } from './fixture.ts'

const SLOW = { timeout: 120_000, interval: 300 }

function chunksIn(data: string): string[] {
  return filesIn(join(data, 'chunks')).filter((path) => /\w{64}$/.test(path))
}

const reportOf = async (node: Admin) =>
  JSON.parse((await node.run('storage', '--json')).stdout).nodes[0]

// `offload.long.test.ts` keeps its chunks in the other server.
describe.each(rounds(SERVERS.slice(-1), SERVERS))('with %s as the store', (server) => {
  let store: Awaited<ReturnType<typeof startStore>>
  beforeAll(async () => {
    store = await startStore(server)
  })
  afterAll(() => store.close())

  test('three nodes move there and back while they serve', async () => {
    const ids = ['n1', 'n2', 'n3']
    const cluster = await ClusterFixture.found(ids, { directory: temporaryDirectory() })
    onTestFinished(() => cluster.close())
    const nodes = [...cluster.nodes.values()]
    await Promise.all(nodes.map((node) => node.start()))
    await Promise.all(nodes.map((node) => node.ready()))
    await cluster.authorize()
    const token = cluster.credentials['Authorization'].replace('Bearer ', '')
    const admins = nodes.map(({ origin }) => new Admin(origin, token, temporaryDirectory()))
    const [admin] = admins
    const files = new Map()
    const deploy = async (sizeBytes: number, at = admin) => {
      const [path, bytes] = [jarPath(`app${files.size}`), bytesOf(`${files.size}`, sizeBytes)]
      await at.deploy(path, bytes)
      files.set(path, sha256(bytes))
    }
    const expectAll = async (at: Admin) => {
      for (const [path, digest] of files) expect(await at.digest(path), path).toBe(digest)
    }
    const plain = nodes.map(({ config }) => readFileSync(config, 'utf8'))
    const configure = async (section: string) => {
      for (const [at, node] of nodes.entries()) {
        writeFileSync(node.config, `${plain[at]}\n${section}\n`)
        await node.kill()
        await node.start()
        await node.ready()
        await deploy(200_000, admins[at])
      }
    }
    const chunksOnDisks = () => nodes.flatMap(({ data }) => chunksIn(data))
    for (const sizeBytes of [300, 100_000, 9 * MiB]) await deploy(sizeBytes)
    const storages = async () =>
      JSON.parse((await admin.run('storage', '--json')).stdout).nodes.map(({ storage }) => storage)
    const onAll = (status) => nodes.map(() => ({ isCounted: true, ...status }))
    expect(await storages()).toEqual(nodes.map(() => undefined))

    const storage = `[storage]\ns3 = "s3://${BUCKET}/chunks"`
    await configure(storage)
    await expect.poll(storages, SLOW).toMatchObject(onAll({ localBytes: 0, isChecked: true }))
    await expect.poll(chunksOnDisks, SLOW).toEqual([])
    await expectAll(admins[2])
    await expect.poll(async () => (await admin.run('storage')).exitCode, SLOW).toBe(0)
    await admin.json('verify')

    await configure(`${storage}\nmove_back = true`)
    await expect
      .poll(storages, SLOW)
      .toMatchObject(onAll({ isMovingBack: true, offloadedBytes: 0 }))
    await admin.json('verify')
    expect(chunksOnDisks().length).toBeGreaterThanOrEqual(3 * 10)

    // A copy of the cluster deletes nothing, although the original has stopped.
    const isPaused = async () => (await storages()).map((it) => it?.deletionFailure !== undefined)
    await expect.poll(isPaused, SLOW).toEqual([false, false, false])
    await Promise.all(nodes.map((node) => node.kill()))
    for (const { data } of nodes) {
      renameSync(data, `${data}.original`)
      cpSync(`${data}.original`, data, { recursive: true })
    }
    await Promise.all(nodes.map((node) => node.start()))
    await Promise.all(nodes.map((node) => node.ready()))
    const isCopy = { deletionFailure: expect.stringContaining('/leases/') }
    await expect.poll(storages, SLOW).toMatchObject(onAll(isCopy))

    store.link.cut()
    onTestFinished(() => store.link.heal())
    await expectAll(admins[1])
  })

  test('an outage is 503, and verify names files whose objects are gone or altered', async () => {
    const cwd = temporaryDirectory()
    writeFileSync(join(cwd, 'aether.toml'), `[storage]\ns3 = "s3://${BUCKET}/alone"\n`)
    const first = await startNode(cwd, { cwd })
    const { data } = first.server
    await first.deploy(jarPath('app'), bytesOf('app', MiB))
    await first.deploy(jarPath('other'), bytesOf('other', MiB))
    await expect.poll(() => chunksIn(data), SLOW).toEqual([])
    expect(await first.text('/metrics')).toContain('aether_storage_bytes{place="disks"} 0')
    await first.server.stop()
    for (const file of filesIn(join(data, 'chunk-cache'))) writeFileSync(file, '')

    const { url } = await startNode(cwd, { cwd, data })
    const node = new Admin(url, first.token, cwd)
    store.link.cut()
    onTestFinished(() => store.link.heal())
    expect(await node.digest(jarPath('app'))).toBe(503)
    const storeUrl = `s3://${BUCKET}/alone`
    expect((await node.run('storage')).exitCode).toBe(1)
    expect((await reportOf(node)).storage.failure).toContain(storeUrl)
    expect((await node.run('doctor')).stdout).toMatch(
      new RegExp(`^PROBLEM +object-store +.*${storeUrl}`, 'm'),
    )
    await expect.poll(async () => (await node.run('storage')).stdout).toMatch(/\b503\b/)
    expect(await node.text('/metrics')).toContain('aether_storage_failing 1')
    const { nodes } = JSON.parse((await node.run('verify', '--json')).stdout)
    expect(nodes[0].check.problems).toContainEqual(expect.stringContaining(storeUrl))
    store.link.heal()
    await expect
      .poll(() => reportOf(node), SLOW)
      .toSatisfy(
        ({ storage }) =>
          storage.isChecked && storage.isCounted && storage.localBytes === 0 && !storage.failure,
      )
    expect((await node.run('storage')).exitCode).toBe(0)
    expect(await node.digest(jarPath('other'))).toBe(sha256(bytesOf('other', MiB)))

    const keys = await store.keys('alone/')
    const Key = keys.find((key) => key.endsWith(sha256(bytesOf('app', MiB))))
    await store.s3.deleteObject({ Bucket: BUCKET, Key })
    const other = keys.find((key) => key.endsWith(sha256(bytesOf('other', MiB))))
    await store.s3.putObject({ Bucket: BUCKET, Key: other, Body: bytesOf('of the same size', MiB) })
    const { exitCode, stdout } = await node.run('verify')
    expect([exitCode, stdout]).toEqual([1, expect.stringMatching(/app-1.jar.*other-1.jar/s)])
  })

  test('a copy and its original name each other, and a node without its store says so', async () => {
    const cwd = temporaryDirectory()
    writeFileSync(join(cwd, 'aether.toml'), `[storage]\ns3 = "s3://${BUCKET}/copied"\n`)
    const first = await startNode(cwd, { cwd })
    const { data } = first.server
    await first.deploy(jarPath('app'), bytesOf('app', MiB))
    await expect.poll(() => chunksIn(data), SLOW).toEqual([])
    await first.server.stop()
    const start = async (options) =>
      new Admin((await startNode(cwd, options)).url, first.token, cwd)
    const [copy, bare] = [join(cwd, 'copy'), join(cwd, 'bare')]
    for (const path of [copy, bare]) cpSync(data, path, { recursive: true })

    for (const directory of [copy, data]) {
      const node = await start({ cwd, data: directory })
      await expect
        .poll(() => reportOf(node), SLOW)
        .toMatchObject({ storage: { deletionFailure: expect.stringMatching(/\bcluster\b/) } })
      expect(await node.text('/metrics')).toContain('aether_storage_failing 1')
      expect(await node.digest(jarPath('app'))).toBe(sha256(bytesOf('app', MiB)))
    }

    const node = await start({ data: bare })
    await expect
      .poll(async () => (await reportOf(node)).missingStore, SLOW)
      .toContain(`s3://${BUCKET}/copied`)
    const { missingStore } = await reportOf(node)
    expect(await node.run('storage')).toMatchObject({
      exitCode: 1,
      stdout: expect.stringContaining(missingStore),
    })
    expect(await node.text('/metrics')).toContain('aether_storage_failing 1')
    expect(await node.run('verify')).toMatchObject({
      exitCode: 1,
      stdout: expect.stringMatching(/\/copied\b.*\[storage\]/),
    })
  })
})

test.each(SERVERS)('a backup goes to %s, is pruned, verified and restored', async (server) => {
  const store = await startStore(server)
  onTestFinished(() => store.close())
  const url = `s3://${BUCKET}/back ups`
  const node = await startNode()
  const bytes = bytesOf('app', 5 * MiB)
  await node.deploy(jarPath('app'), bytes)
  await node.json('backup', 'create', url)
  await node.deploy(jarPath('late'), bytesOf('late', 300))
  const second = await node.json('backup', 'create', `${url}/`, '--keep', '1')
  expect(second).toMatchObject({ directory: url, removed: [expect.any(String)] })
  expect(second.addedBytes).toBeLessThan(MiB)
  expect((await node.json('backup', 'list', url)).backups).toMatchObject([{ id: second.id }])
  expect((await node.json('backup', 'verify', url)).checkedBytes).toBeGreaterThan(5 * MiB)
  expect(await store.keys('back ups/locks/')).toEqual([])

  const restored = await startNode(node.home)
  await restored.json('backup', 'restore', url)
  expect(await restored.digest(jarPath('app'))).toBe(sha256(bytes))

  const { exitCode, stderr } = await node.run('backup', 'create', 's3://absent/backups')
  expect([exitCode, stderr]).toEqual([1, expect.stringMatching(/s3:\/\/absent.*\bmb\b/s)])
})

/** Backups in a bucket with the rules of real providers. */
import { expect, test } from 'vitest'
import { startProvider } from '../storage/s3-client/provider.ts'
import { bytesOf, jarPath, sha256, startNode } from './fixture.ts'

const URL = 's3://bucket/out'

test('pruning does not change its lock twice within a second', async () => {
  const provider = await startProvider()
  const node = await startNode()
  const jars = Array.from({ length: 20 }, (_, at) => bytesOf(`${at}`, 7e4))
  const countStored = () =>
    jars.map(sha256).filter((sum) => provider.objects.has(`out/objects/${sum.slice(0, 2)}/${sum}`))
      .length
  for (const [at, bytes] of jars.entries()) await node.deploy(jarPath('old', `${at}`), bytes)
  await node.json('backup', 'create', URL)
  expect(countStored()).toBe(20)
  await node.json('delete', 'com.acme:old', '--purge')
  await node.json('backup', 'create', URL, '--keep', '1')
  expect(countStored()).toBe(0)
  expect([...provider.objects.keys()].filter((key) => key.includes('locks/'))).toEqual([])
  // The second backup may remove objects that the first has just written.
  expect(provider.tooFast.filter((key) => key.includes('locks/'))).toEqual([])
})

test('archived files are named, and the next backup copies them again', async () => {
  const provider = await startProvider()
  const node = await startNode()
  const jars = ['GLACIER', 'INTELLIGENT_TIERING'].map((name) => [name, bytesOf(name, 1e5)] as const)
  for (const [name, bytes] of jars) await node.deploy(jarPath(name), bytes)
  await node.json('backup', 'create', URL)
  for (const [name, bytes] of jars) {
    provider.archive(`out/objects/${sha256(bytes).slice(0, 2)}/${sha256(bytes)}`, name)
  }
  const next = await startNode(node.home)
  for (const command of ['verify', 'restore']) {
    const { exitCode, stderr } = await next.run('backup', command, URL)
    expect([exitCode, stderr]).toEqual([1, expect.stringMatching(/objects\/.*restore-object/s)])
  }

  expect(await node.json('backup', 'create', URL)).toMatchObject({ archivedCount: 2 })
  await node.json('backup', 'verify', URL)
  const [first, second] = (await node.json('backup', 'list', URL)).backups
  await next.json('backup', 'restore', URL, first.id)
  for (const [name, bytes] of jars) expect(await next.digest(jarPath(name))).toBe(sha256(bytes))

  // Without the table of contents a new, empty server could push out these backups.
  provider.archive(`out/backups/${second.id}.json`)
  expect((await node.run('backup', 'create', URL)).stderr).toMatch(
    new RegExp(`${second.id}\\.json.*aws s3api restore-object`, 's'),
  )
})

test('a restore names the store when that fails in the middle of an upload', async () => {
  const provider = await startProvider()
  const node = await startNode()
  const bytes = bytesOf('app', 1e5)
  await node.deploy(jarPath('app'), bytes)
  await node.json('backup', 'create', URL)
  const { objects } = provider
  const get = objects.get.bind(objects)
  objects.get = (key) => {
    provider.brokenDownloads = Number(key.endsWith(sha256(bytes)))
    return get(key)
  }
  const next = await startNode(node.home)
  expect(await next.run('backup', 'restore', URL)).toMatchObject({
    exitCode: 1,
    stderr: expect.stringMatching(new RegExp(`^aether: .*${URL}`, 'm')),
  })
  objects.get = get
  provider.brokenDownloads = 2
  await next.json('backup', 'restore', URL)
  expect(await next.digest(jarPath('app'))).toBe(sha256(bytes))
})

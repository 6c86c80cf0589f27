/** The service on three real nodes, as applications and administrators use it. */
import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { Upload } from '@aws-sdk/lib-storage'
import { afterAll, beforeAll, beforeEach, expect, onTestFinished, test } from 'vitest'
import { NODES, until } from '../platform/cluster/site.ts'
import { sendRequest } from '../support/fixture/cluster.ts'
import { bytesOf, download, MIB, md5, outcomeOf, s3Client } from './client.ts'
import { FilesSite } from './site.ts'

let site: FilesSite

beforeAll(async () => {
  site = await FilesSite.open(NODES, 'quota = "1GB"')
})
beforeEach(async () => {
  await site.restore()
  await site.served()
})
afterAll(() => site?.close())

test('what was confirmed is there after a node has lost its power', async () => {
  const Bucket = 'uploads'
  const clients = NODES.map((id) => site.client(id))
  await clients[0].createBucket({ Bucket })
  const large = bytesOf('large', 11 * MIB)
  await new Upload({ client: clients[1], params: { Bucket, Key: 'large', Body: large } }).done()

  const confirmed = new Map([['large', md5(large)]])
  let isWriting = true
  const writers = clients.map(async (s3, at) => {
    for (let count = 0; isWriting; count++) {
      const Key = `${at}/${count}`
      const Body = bytesOf(Key, count % 2 === 0 ? 4_000 : 100_000)
      const outcome = await outcomeOf(s3.putObject({ Bucket, Key, Body }))
      if (outcome === 'ok') confirmed.set(Key, md5(Body))
      else expect(outcome).not.toMatch(/^4/)
    }
  })
  await until(() => confirmed.size > 20)
  await site.switchOff('n2')
  const countAtLoss = confirmed.size
  await until(() => confirmed.size > countAtLoss + 20)
  isWriting = false
  await Promise.all(writers)

  const { Contents } = await clients[2].listObjectsV2({ Bucket })
  expect(Contents.map(({ Key }) => Key)).toEqual(expect.arrayContaining([...confirmed.keys()]))
  for (const [key, hash] of confirmed) {
    expect(md5(await download(clients[0], Bucket, key))).toBe(hash)
  }
  const { buckets } = JSON.parse(await site.succeed('files list --json'))
  expect(buckets.find(({ bucket }) => bucket === Bucket)).toMatchObject({
    blueprint: 'shop',
    objects: Contents.length,
    sizeBytes: Contents.reduce((sum, { Size }) => sum + Size, 0),
  })
  expect(await site.succeed('files list')).toMatch(/shop +uploads +\d+ +\d+ MB/)
  expect(await site.succeed('files stats shop')).toMatch(/shop .* 1\.0 GB/)
  expect(await site.succeed('files key shop')).toContain('export AWS_ACCESS_KEY_ID=shop\n')
  const metrics = async () => {
    const headers = site.arena.cluster.credentials
    return (await sendRequest(`${site.arena.node('n1').origin}/metrics`, { headers })).body
  }
  await expect.poll(metrics).toMatch(/^files_requests_total\{.*operation="PutObject"/m)
  const unknown = await site.run(['files', 'key', 'shoq'])
  expect([unknown.exitCode, unknown.stderr]).toEqual([1, expect.stringMatching(/shoq.*\bshop\b/)])
})

test('three nodes add to one object without losing an update', async () => {
  const name = { Bucket: 'counters', Key: 'count' }
  await site.client('n1').createBucket({ Bucket: name.Bucket })
  await site.client('n1').putObject({ ...name, Body: '0' })
  const add = async (s3) => {
    for (let added = 0; added < 10;) {
      const { ETag, Body } = await s3.getObject(name)
      const next = `${Number(await Body.transformToString()) + 1}`
      const outcome = await outcomeOf(s3.putObject({ ...name, Body: next, IfMatch: ETag }))
      if (outcome === 'ok') added++
      else expect(outcome).toBe('412 PreconditionFailed')
    }
  }
  await Promise.all(NODES.map((id) => add(site.client(id, { maxAttempts: 1 }))))
  expect(`${await download(site.client('n2'), name.Bucket, name.Key)}`).toBe('30')
})

test('a published bucket is served by every node, until it is unpublished', async () => {
  const [s3, Bucket] = [site.client('n1'), 'pages']
  await s3.createBucket({ Bucket })
  await s3.putObject({ Bucket, Key: 'a.html', Body: 'page', ACL: 'public-read' })
  const get = (id) => fetch(`${site.endpoint(id)}/shop-pages/a.html`)
  expect(await site.succeed('files publish shop pages --as shop-pages')).toContain('/shop-pages/')
  expect(await site.succeed('files list', 'n2')).toMatch(/pages .* shop-pages/)
  expect(await (await get('n3')).text()).toBe('page')
  await site.succeed('files unpublish shop pages')
  expect((await get('n2')).status).toBe(403)
})

test('deleting a blueprint with its data removes its buckets and frees the disks', async () => {
  const chunksOf = (id) =>
    readdirSync(join(site.arena.node(id).data, 'chunks'), { recursive: true, withFileTypes: true })
      .filter((entry) => entry.isFile())
      .map(({ name }) => name)
  await site.require('gallery')
  const s3 = s3Client(site.endpoint('n1'), await site.keyOf('gallery'))
  const Body = bytesOf('picture', MIB)
  await s3.createBucket({ Bucket: 'pictures' })
  const before = new Set(chunksOf('n1'))
  await s3.putObject({ Bucket: 'pictures', Key: 'a', Body })
  await s3.copyObject({ Bucket: 'pictures', Key: 'b', CopySource: 'pictures/a' })
  await s3.createMultipartUpload({ Bucket: 'pictures', Key: 'open' })
  await until(() => chunksOf('n1').some((name) => !before.has(name)))
  const added = chunksOf('n1').filter((name) => !before.has(name))

  const early = await site.run('admin files purge blueprint=gallery'.split(' '))
  expect(early.exitCode).toBe(1)
  expect(early.stderr).toContain('aether blueprint delete gallery --data')
  await site.delete('gallery')
  await until(async () => !(await site.succeed('files stats')).includes('gallery'))
  expect(await outcomeOf(s3.listBuckets())).toBe('403 InvalidAccessKeyId')
  await until(() => NODES.flatMap(chunksOf).every((name) => !added.includes(name)))
})

test('a backup restores buckets, objects and open uploads into another cluster', async () => {
  const Bucket = 'archive'
  const s3 = site.client('n1')
  const bodies = {
    small: bytesOf('small', 100),
    blob: bytesOf('blob', MIB),
    parts: bytesOf('parts', 6 * MIB),
  }
  await s3.createBucket({ Bucket })
  for (const [Key, Body] of Object.entries(bodies)) {
    await new Upload({ client: s3, params: { Bucket, Key, Body } }).done()
  }
  const open = { Bucket, Key: 'open' }
  const { UploadId } = await s3.createMultipartUpload(open)
  const { ETag } = await s3.uploadPart({ ...open, UploadId, PartNumber: 1, Body: 'part' })
  const backup = `${join(site.directory, 'backup')} --key ${join(site.directory, 'backup.key')}`
  await site.succeed(`backup create ${backup}`)

  const other = await FilesSite.openEmpty(['n1'])
  onTestFinished(() => other.close())
  await other.succeed(`backup restore ${backup} --take-over`)
  await other.served()
  const restored = other.client('n1')
  const MultipartUpload = { Parts: [{ PartNumber: 1, ETag }] }
  await restored.completeMultipartUpload({ ...open, UploadId, MultipartUpload })
  for (const [key, body] of Object.entries({ ...bodies, open: Buffer.from('part') })) {
    expect(md5(await download(restored, Bucket, key))).toBe(md5(body))
  }
  expect(await other.succeed('files list')).toMatch(/shop +archive +4 /)
})

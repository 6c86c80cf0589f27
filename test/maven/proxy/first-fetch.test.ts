/** What a first build waits for: each POM and its checksum come one after the other. */
import { hash } from 'node:crypto'
import { expect, onTestFinished, test } from 'vitest'
import { file, openProxy } from './proxy-fixture.ts'

const POM = '<project></project>'
const SHA1 = hash('sha1', POM)

const pathOf = (version) => `org/lib/lib/${version}/lib-${version}.pom`

async function open() {
  const proxy = await openProxy()
  onTestFinished(() => proxy.close())
  return proxy
}

/** An upstream without checksum headers, of which some files were fetched. */
async function openPlain() {
  const proxy = await open()
  const publish = (version, sha1 = SHA1) => {
    proxy.remotes.answer(pathOf(version), { body: POM })
    proxy.remotes.answer(`${pathOf(version)}.sha1`, { body: sha1 })
  }
  for (let version = 1; version <= 4; version++) {
    publish(version)
    await proxy.get(pathOf(version))
  }
  proxy.asked()
  return { ...proxy, publish }
}

/** No record is written until the returned function is called. */
function holdWrites({ store }) {
  const released = Promise.withResolvers()
  const write = store.artifacts.write.bind(store.artifacts)
  store.artifacts.write = async (...all) => released.promise.then(() => write(...all))
  onTestFinished(released.resolve)
  return released.resolve
}

test('the checksum of a verified file does not wait until the file is recorded', async () => {
  const proxy = await open()
  proxy.remotes.answer(pathOf(1), file(POM))
  const release = holdWrites(proxy)
  const fetching = proxy.get(pathOf(1))
  await expect.poll(() => proxy.remotes.requests.length).toBe(1)
  expect(await proxy.get(`${pathOf(1)}.sha1`)).toBe(SHA1)
  expect(await proxy.stored(pathOf(1))).toBeUndefined()
  release()
  expect(await fetching).toBe(POM)
})

test('the checksum of a file that is blocked by it is refused meanwhile too', async () => {
  const proxy = await open()
  proxy.blocks.use([{ target: `sha1:${SHA1}`, reason: 'CVE-1', by: '', timeMs: 0 }])
  proxy.remotes.answer(pathOf(1), file(POM))
  holdWrites(proxy)
  const refusal = await proxy.get(pathOf(1))
  expect(refusal).not.toBe(POM)
  expect(await proxy.get(`${pathOf(1)}.sha1`)).toBe(refusal)
})

test('asks for file and checksum together where the last files needed both', async () => {
  const proxy = await openPlain()
  proxy.publish(5)
  const get = proxy.remotes.get.bind(proxy.remotes)
  const checksumAsked = Promise.withResolvers()
  proxy.remotes.get = async (remote, path, headers) => {
    if (path.endsWith('.sha1')) checksumAsked.resolve()
    await checksumAsked.promise
    return get(remote, path, headers)
  }
  expect(await proxy.get(pathOf(5))).toBe(POM)
  expect(proxy.asked().sort()).toEqual([pathOf(5), `${pathOf(5)}.sha1`])
})

test('refuses a file that does not match the checksum that came with it', async () => {
  const proxy = await openPlain()
  proxy.publish(5, hash('sha1', 'another file'))
  expect(await proxy.get(pathOf(5))).toBe('unavailable')
  expect(await proxy.stored(pathOf(5))).toBeUndefined()
})

test('asks again for a checksum that was missing before the file came', async () => {
  const proxy = await openPlain()
  proxy.remotes.answer(pathOf(5), { body: POM })
  const get = proxy.remotes.get.bind(proxy.remotes)
  proxy.remotes.get = async (remote, path, headers) => {
    const answer = await get(remote, path, headers)
    if (path.endsWith('.sha1')) proxy.publish(5, hash('sha1', 'another file'))
    return answer
  }
  expect(await proxy.get(pathOf(5))).toBe('unavailable')
})

test.each([
  ['a missing file', { status: 404 }],
  ['a checksum in a header', file(POM)],
])('%s ends the requests for checksums in advance', async (_, reply) => {
  const proxy = await openPlain()
  for (const version of [5, 6]) {
    proxy.publish(version)
    proxy.remotes.answer(pathOf(version), reply)
  }
  await proxy.get(pathOf(5))
  proxy.asked()
  await proxy.get(pathOf(6))
  expect(proxy.asked()).toEqual([pathOf(6)])
})

test('one missing file among many does not end the requests for checksums in advance', async () => {
  const proxy = await openPlain()
  for (let version = 5; version <= 20; version++) {
    proxy.publish(version)
    await proxy.get(pathOf(version))
  }
  proxy.asked()
  const requestCounts = []
  for (const missing of [21, 22, 23]) {
    await proxy.get(pathOf(missing))
    requestCounts.push(proxy.asked().length)
  }
  expect(requestCounts).toEqual([2, 2, 1])
})

test('16 parallel downloads and their checksums take one round trip', async () => {
  const proxy = await openPlain()
  const versions = Array.from({ length: 16 }, (_, index) => 5 + index)
  for (const version of versions) proxy.publish(version)
  const get = proxy.remotes.get.bind(proxy.remotes)
  const allSent = Promise.withResolvers()
  let sent = 0
  proxy.remotes.get = async (...request) => {
    if (++sent === 32) allSent.resolve()
    await allSent.promise
    return get(...request)
  }
  const bodies = await Promise.all(versions.map((version) => proxy.get(pathOf(version))))
  expect(new Set(bodies)).toEqual(new Set([POM]))
  expect(sent).toBe(32)
})

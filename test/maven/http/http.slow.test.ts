import { once } from 'node:events'
import { createServer } from 'node:http'
import { type AddressInfo, connect } from 'node:net'
import { expect, test } from 'vitest'
import { MavenHttp } from '../../../src/maven/http/http.ts'
import { blobOf, inPieces, readAll } from '../../support/conformance/blob-store.ts'
import { openRepository } from '../fixture.ts'

const MIB = 1_024 * 1_024
/** More than the system takes of a connection that nobody reads. */
const LARGE = { path: 'a/large/1/large-1.jar', bytes: blobOf(1, 24 * MIB).bytes }

test.each([
  ['a release', 'a/b/1/b-1.jar'],
  ['a snapshot', 'a/b/1-SNAPSHOT/b-1-20240102.030405-1.jar'],
])('the cache keeps the memory of %s until the client has taken it', async (_, path) => {
  const parts = await openRepository('any', 3 * MIB)
  const { blobs } = parts.store
  const jar = blobOf(2, MIB)
  expect(await parts.put(LARGE.path, inPieces(LARGE.bytes, MIB))).toBe('created')
  expect(await parts.put(path, inPieces(jar.bytes, MIB))).toBe('created')
  for (let read = 0; read < 2; read++) await readAll(blobs, jar.digest)
  expect(blobs.cached(jar.digest)).toBeDefined()

  const { server, answers } = await serve(parts)
  const client = connect((server.address() as AddressInfo).port, '127.0.0.1')
  const get = (target: string) => `GET /repository/r/${target} HTTP/1.1\r\nHost: a\r\n\r\n`
  client.write(get(LARGE.path) + get(path))
  await once(client, 'readable')
  await expect.poll(() => answers.length).toBe(2)
  await answers[1]

  /** Reads others until the cache takes them, so that the jar is replaced, if it may be. */
  const readOthers = async (seed: number) => {
    for (let other = seed; other < seed + 3; other++) {
      const { bytes, digest } = blobOf(other, MIB)
      await blobs.put(inPieces(bytes, MIB))
      while (blobs.cached(digest) === undefined) await readAll(blobs, digest)
    }
  }
  await readOthers(10)
  expect(blobs.cached(jar.digest)).toBeDefined()
  client.destroy()
  await answers[0]
  await readOthers(20)
  expect(blobs.cached(jar.digest)).toBeUndefined()
  server.close()
  await parts.close()
})

test('a small file is cached once it is downloaded repeatedly', async () => {
  const parts = await openRepository('any', MIB)
  const { blobs } = parts.store
  const jar = blobOf(3, 60_000)
  await parts.put('a/b/1/b-1.jar', inPieces(jar.bytes, MIB))
  const { server } = await serve(parts)
  const url = `http://127.0.0.1:${server.address().port}/repository/r/a/b/1/b-1.jar`
  const isCached = []
  for (let download = 0; download < 3; download++) {
    expect(jar.bytes.equals(await (await fetch(url)).bytes())).toBe(true)
    isCached.push(blobs.cached(jar.digest) !== undefined)
  }
  expect(isCached).toEqual([false, true, true])
  server.close()
  await parts.close()
})

test('bytes are never cached under the digest of other bytes', async () => {
  const parts = await openRepository('any', MIB)
  const { blobs } = parts.store
  const { digest } = blobOf(4, 100)
  for (let offer = 0; offer < 3; offer++) blobs.offerToCache(digest, blobOf(5, 100).bytes)
  expect(blobs.cached(digest)).toBeUndefined()
  await parts.close()
})

async function serve(parts) {
  const http = new MavenHttp(parts)
  const answers: (Promise<void> | undefined)[] = []
  const server = createServer((request, response) => {
    const principal = { name: 'anonymous', isAnonymous: true, may: () => true }
    const exchange = {
      request,
      response,
      principal,
      clientAddress: '127.0.0.1',
      requestId: '1',
      acceptBody() {},
      refuse() {},
    }
    answers.push(http.handle(exchange))
  })
  server.listen(0, '127.0.0.1')
  await once(server, 'listening')
  return { server, answers }
}

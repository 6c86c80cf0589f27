/** Large files are kept in the blob store: what becomes of their bytes there when nothing needs them any more. */
import { hash } from 'node:crypto'
import { afterEach, beforeEach, expect, test } from 'vitest'
import type { Digest } from '../../src/base/ids.ts'
import { ComponentUpload } from '../../src/maven/write/deploy/component-upload.ts'
import { seededRandom } from '../support/twin/random.ts'
import { DEPLOYER, openRepository } from './fixture.ts'

let opened: Awaited<ReturnType<typeof openRepository>>

beforeEach(async () => {
  opened = await openRepository('release')
})

afterEach(() => opened.close())

/** Larger than what is kept in a record. */
const BODIES = ['a', 'b', 'c'].map((letter) => letter.repeat(70_000))
const [A, B] = BODIES as [string, string, string]

const JAR = 'com/acme/app/1.0/app-1.0.jar'
const OTHER = 'com/acme/lib/1.0/lib-1.0.jar'

async function isKept(body: string): Promise<boolean> {
  return (await opened.store.blobs.stat(hash('sha256', body) as Digest)).ok
}

async function remove(path: string): Promise<void> {
  expect(await opened.purge(path)).toMatchObject({ ok: true })
}

test('bytes go with the last file that has them', async () => {
  await opened.put(JAR, A)
  await opened.put(OTHER, A)
  await remove(JAR)
  expect(await isKept(A)).toBe(true)
  await remove('com/acme/lib')
  expect(await isKept(A)).toBe(false)
})

test('bytes that are refused are not kept', async () => {
  await opened.put(JAR, A)
  await opened.nameVersion('1.0')
  expect(await opened.put(JAR, streamed(B))).toBe('exists')
  expect(await opened.put(JAR, streamed(A))).toBe('unchanged')
  const uploads = [A, B].map((body) => opened.put(OTHER, streamed(body)))
  expect((await Promise.all(uploads)).sort()).toEqual(['created', 'exists'])
  await remove(JAR)
  expect([await isKept(A), await isKept(B)].filter(Boolean)).toHaveLength(1)
  await remove(OTHER)
  expect([await isKept(A), await isKept(B)]).toEqual([false, false])
})

test('the bytes of a damaged file go when it is sent again', async () => {
  await opened.put(JAR, A)
  expect(await opened.put(`${JAR}.sha1`, hash('sha1', B))).toBe('mismatch')
  expect(await opened.put(JAR, B)).toBe('replaced')
  expect([await isKept(A), await isKept(B)]).toEqual([false, true])
})

test('the bytes of a file go that is replaced in the middle of its removal', async () => {
  const path = 'notes/x.bin'
  await opened.put(path, A)
  const write = opened.store.write.bind(opened.store)
  opened.store.write = async (...first) => {
    opened.store.write = write
    expect(await opened.put(path, B)).toBe('replaced')
    return write(...first)
  }
  await remove(path)
  expect([await isKept(A), await isKept(B)]).toEqual([false, false])
})

test('the files of a form that is refused are not kept', async () => {
  const { repository } = opened
  const upload = new ComponentUpload(opened, { repository }, DEPLOYER)
  expect(await upload.file('maven2.asset1', streamed(A))).toMatchObject({ ok: true })
  expect(await upload.store()).toMatchObject({ ok: false })
  expect(await isKept(A)).toBe(true)
  await upload.releaseUnstored()
  expect(await isKept(A)).toBe(false)
})

test.each([1, 2, 3])(
  'exactly the bytes of files are kept, whatever is done at once, seed %i',
  async (seed) => {
    const random = seededRandom(seed)
    const anyOf = (values: readonly string[]) =>
      values[Math.floor(random() * values.length)] as string
    const paths = ['x', 'y', 'z'].map((name) => `notes/${name}.bin`)
    for (let round = 0; round < 25; round++) {
      const requests = Array.from({ length: 8 }, () => {
        const path = anyOf(paths)
        return random() < 0.4
          ? opened.purge(random() < 0.2 ? 'notes' : path)
          : opened.put(path, streamed(anyOf(BODIES)))
      })
      await Promise.all(requests)
      const present = new Set<string>()
      for (const path of paths) {
        const found = await opened.store.file({ partitionKey: 'r/notes', path })
        if (found.ok && found.value) present.add(found.value.record.sums.sha256)
      }
      for (const body of BODIES) {
        const isNeeded = present.has(hash('sha256', body))
        expect(await isKept(body), `round ${round}`).toBe(isNeeded)
      }
    }
  },
)

async function* streamed(body: string): AsyncGenerator<Uint8Array> {
  yield Buffer.from(body)
}

import { setImmediate } from 'node:timers/promises'
import { expect, onTestFinished, test } from 'vitest'
import { JarReader } from '../../../../src/maven/read/jar/stored-jar.ts'
import { openRepository } from '../../fixture.ts'

/** A jar that is only a directory, of `count` files. */
async function storeJar(count: number) {
  const { store, put, close } = await openRepository('any')
  onTestFinished(close)
  const size = count * 52
  const zip = Buffer.alloc(size + 22)
  for (let at = 0; at < count; at++) {
    zip.writeUInt32LE(0x02014b50, at * 52)
    zip.writeUInt16LE(6, at * 52 + 28)
    zip.write(String(at).padStart(6, '0'), at * 52 + 46)
  }
  zip.writeUInt32LE(0x06054b50, size)
  zip.writeUInt32LE(size, size + 12)
  const place = { partitionKey: 'r/g/a', path: 'g/a/1/a-1.jar' }
  await put(place.path, ReadableStream.from([zip]))
  return { store, file: { place, stored: (await store.file(place)).value } }
}

test('parses two directories at a time, and pauses in long ones', async () => {
  const { store, file } = await storeJar(5_000)
  const paused = []
  const reader = new JarReader(store, () => new Promise((resume) => paused.push(resume)))
  const reads = Array.from({ length: 4 }, () => reader.read(file))
  for (let round = 0; round < 2; round++) {
    await expect.poll(() => paused.length).toBe(2)
    for (const resume of paused.splice(0)) resume()
  }
  expect((await Promise.all(reads)).map(({ value }) => value.entries.size)).toEqual(
    Array(4).fill(5_000),
  )
})

test('refuses a jar with too many entries', async () => {
  const { store, file } = await storeJar(150_001)
  const { error } = await new JarReader(store, setImmediate).read(file)
  expect(error.detail).toContain('too many entries')
})

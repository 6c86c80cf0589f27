import { expect, onTestFinished, test } from 'vitest'
import { CONTENTS_FORMAT } from '../../../../src/maven/advisories/archive/inventory.ts'
import { UNPACKERS } from '../../../../src/maven/advisories/archive/unpackers.driver.ts'
import { Inventories } from '../../../../src/maven/advisories/contents/inventories.ts'
import { openRepository } from '../../fixture.ts'

const name = 'app.jar'
const SMALL = { name, format: CONTENTS_FORMAT, archives: [], packages: [], gaps: [] }

test('the cache drops the oldest of many small inventories', async () => {
  const repository = await openRepository('any')
  onTestFinished(repository.close)
  const inventories = new Inventories(repository.store, { ...UNPACKERS, pause: async () => {} })
  const digests = Array.from({ length: 20_000 }, (_, at) => `${at}`)
  inventories.addToCache(digests.map((digest) => [digest, SMALL]))

  const source = () => Promise.reject(new Error('not cached'))
  const read = (digest) => inventories.of({ name, digest, sizeBytes: 1, source })
  await expect(read(digests[0])).rejects.toThrow('not cached')
  expect(await read(digests.at(-4_096))).toBe(SMALL)
})

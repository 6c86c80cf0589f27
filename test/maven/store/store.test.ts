import { expect, test } from 'vitest'
import { utf8 } from '../../../src/base/bytes.ts'
import { OPERATIONS_MAX, SCAN_LIMIT_MAX } from '../../../src/base/port.ts'
import { openRepository } from '../fixture.ts'

test('reads each page of a scan before it asks for the next one', async () => {
  const { store, close } = await openRepository('release')
  const names = Array.from({ length: 2 * SCAN_LIMIT_MAX }, (_, i) => `d/${10_000 + i}`)
  for (let at = 0; at < names.length; at += OPERATIONS_MAX) {
    const put = (sortKey: string) => ({ kind: 'put', sortKey, value: utf8('x') }) as const
    await store.write(store.artifacts, 'r/d', names.slice(at, at + OPERATIONS_MAX).map(put))
  }
  let read = 0
  const readBefore: number[] = []
  const scan = store.artifacts.scan.bind(store.artifacts)
  store.artifacts.scan = (...range) => {
    readBefore.push(read)
    return scan(...range)
  }
  const scanned = await store.scan('r/d', 'd/', ({ sortKey }) => {
    read++
    return sortKey
  })
  expect(scanned).toMatchObject({ ok: true, value: { entries: names } })
  expect(readBefore).toEqual([0, SCAN_LIMIT_MAX])
  await close()
})

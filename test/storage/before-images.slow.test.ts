import { expect, test } from 'vitest'
import { utf8 } from '../../src/base/bytes.ts'
import { BEFORE_IMAGE_BYTES_MAX } from '../../src/storage/before-images.ts'
import { temporaryDirectory } from '../support/fixture/server.ts'
import { openRealStorage } from './level-fixture.ts'

test('a snapshot expires when its before-images exceed their memory, and others stay', async () => {
  const { engine, close } = await openRealStorage(temporaryDirectory())
  const [quiet, busy] = ['a', 'b'].map((name) => ({ gte: utf8(name), lt: utf8(`${name}~`) }))
  const put = (key: string) => ({ kind: 'put', key: utf8(key), value: utf8('1') }) as const
  await engine.commit([put('a1')])
  const [quietSnapshot, busySnapshot] = [engine.snapshot(quiet), engine.snapshot(busy)]
  const keyBytes = 32_000
  for (let n = 0; n * keyBytes < BEFORE_IMAGE_BYTES_MAX / 2; n += 50) {
    const keys = Array.from({ length: 50 }, (_, at) => `b${n + at}`.padEnd(keyBytes, '.'))
    expect(await engine.commit([put('a2'), ...keys.map(put)])).toEqual({ ok: true })
  }
  expect(await busySnapshot.scan({ ...busy, limit: 1 })).toBeUndefined()
  expect(await quietSnapshot.scan({ ...quiet, limit: 9 })).toHaveLength(1)
  quietSnapshot.release()
  busySnapshot.release()
  await close()
})

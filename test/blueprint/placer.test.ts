import { expect, test } from 'vitest'
import type { NodeId } from '../../src/base/ids.ts'
import { Room } from '../../src/blueprint/index.ts'

const HOST = { id: 'n1' as NodeId, downMs: 0, isReserved: false, memoryBytes: 1e9 }
const WANTED = {
  ...{ slice: 'web', build: 'b', instances: 1, memoryBytes: 1e8 },
  ...{ isSingleton: false, hasData: false },
}

test('a newer Java will do, unless the blueprint names its version', () => {
  const room = new Room([{ ...HOST, javas: [17, 25] }], [])
  expect(room.take({ ...WANTED, java: 21 })).toBe('n1')
  const exactly = { ...WANTED, java: 21, isJavaExact: true }
  expect(room.take(exactly)).toBeUndefined()
  expect(room.explain(exactly)).toBe('it needs Java 21, and nodes have Java 17, 25')
  expect(room.take({ ...exactly, java: 17 })).toBe('n1')
})

import { expect, test } from 'vitest'
import type { NodeId } from '../../../src/base/ids.ts'
import { Placer } from '../../../src/platform/scheduler/placer.ts'

const HOST = { id: 'n1' as NodeId, downMs: 0, isReserved: false, memoryBytes: 1e9 }
const WANTED = {
  ...{ slice: 'web', build: 'b', instances: 1, memoryBytes: 1e8 },
  ...{ isSingleton: false, hasData: false },
}

test('a newer Java will do, unless the blueprint names its version', () => {
  const placer = new Placer([{ ...HOST, javas: [17, 25] }], [])
  expect(placer.reserve({ ...WANTED, java: 21 })).toBe('n1')
  const exactly = { ...WANTED, java: 21, isJavaExact: true }
  expect(placer.reserve(exactly)).toBeUndefined()
  expect(placer.explain(exactly)).toBe(
    'it needs Java 21, but nodes have Java 17, 25. Install it (Debian and Ubuntu: ' +
      'apt-get install openjdk-21-jre-headless; macOS: brew install openjdk@21)',
  )
  expect(placer.reserve({ ...exactly, java: 17 })).toBe('n1')
})

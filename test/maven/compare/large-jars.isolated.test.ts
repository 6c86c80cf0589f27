import { expect, test } from 'vitest'
import { runCollector } from '../../../src/base/garbage-collector.process.ts'
import { compareApis } from '../../../src/maven/compare/classes/api-changes.ts'
import { classesOf, noPause } from './fixture.ts'
import { largeJar, SHAPES } from './large-jar.ts'

const SHARE_OF_LIMIT = 0.2

function heapBytes(): number {
  runCollector('major')
  return process.memoryUsage().heapUsed
}

test('a comparison keeps few of the members on the heap', async () => {
  const jars = [1, 2].map((release) => largeJar(SHAPES.sdk, release, SHARE_OF_LIMIT))
  const beforeBytes = heapBytes()
  const [old, now] = [await classesOf(jars[0]), await classesOf(jars[1])]
  let [changes, heldBytes] = [0, Number.NaN]
  const measureAtLastChange = () => {
    if (++changes === old.classes.size) heldBytes = heapBytes() - beforeBytes
    return true
  }
  await compareApis(old.classes, now.classes, noPause, measureAtLastChange)
  // As objects, they take 55 MB.
  expect(heldBytes).toBeLessThan(12e6)
})

test('a class that inherits more members than any real one is refused', async () => {
  const membersOf = (owner) =>
    Array.from({ length: 60_000 }, (_, at) => ({
      name: `${owner}${at}`,
      descriptor: 'I',
      flags: 1,
    }))
  const classes = new Map(
    [['A', 'B'], ['B']].map(([name, superclass]) => {
      const header = { name, superclass, flags: 1, declaredFlags: 1, java: 8, interfaces: [] }
      return [name, { ...header, members: membersOf(name) }]
    }),
  )
  const changed = new Map([...classes, ['A', { ...classes.get('A'), superclass: undefined }]])
  await expect(compareApis(classes, changed, noPause)).rejects.toMatchObject({
    refusal: { kind: 'too-large' },
  })
})

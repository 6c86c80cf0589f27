import { expect, test } from 'vitest'
import {
  chooseJava,
  javaWarnings,
  missingJavaOf,
  withRunningJavas,
} from '../../../src/platform/deployments/java-versions.ts'
import { slice } from '../world.ts'

const WEB = slice({ javaLeast: 17 })

const hostsWith = (...javas) =>
  javas.map((it, index) => {
    return {
      id: `n${index + 1}`,
      downMs: 0,
      memoryBytes: 1,
      ...(Array.isArray(it) ? { javas: it } : it),
    }
  })
const on = (...nodes) => nodes.map((node) => ({ slice: 'web', build: 'v1', node }))
const revisionOn = (javaVersion) => ({ slices: [{ ...WEB, javaVersion }] })
const recordOn = (javaVersion) => ({ desired: revisionOn(javaVersion), state: 'healthy' })

test.each([
  [
    'the newest that all nodes have',
    [
      [25, 21, 17],
      [21, 17],
    ],
    21,
  ],
  ['one that all nodes with a suitable Java have', [[25, 17], [17], [], [11]], 17],
  ['one that a node that is down has too', [[25, 17], { javas: [17], downMs: 1 }], 17],
  ['regardless of a draining node', [[25, 17], { javas: [17], isDraining: true }], 25],
  ['that of most nodes', [[25], [21], [21]], 21],
  ['none that is too old', [[11]], undefined],
])('a new slice gets %s', (_, javas, expected) => {
  expect(chooseJava(WEB, { hosts: hostsWith(...javas), instances: [] })).toBe(expected)
})

test('the JDK that built the jar is preferred if all nodes have it', () => {
  const choose = (...javas) =>
    chooseJava({ ...WEB, buildJdk: 17 }, { hosts: hostsWith(...javas), instances: [] })
  expect(choose([25, 17], [25, 17])).toBe(17)
  expect(choose([25, 17], [25])).toBe(25)
})

test('a slice keeps its Java, also under another name, until that is missing where it runs', () => {
  const context = { record: recordOn(17), hosts: hostsWith([25, 17], [25]), instances: on('n1') }
  expect(chooseJava(WEB, context)).toBe(17)
  expect(chooseJava({ ...WEB, name: 'worker' }, context)).toBe(17)
  expect(missingJavaOf({ ...WEB, javaVersion: 17 }, context)).toBeUndefined()

  const moved = { ...context, instances: on('n1', 'n2') }
  expect(chooseJava(WEB, moved)).toBe(25)
  expect(missingJavaOf({ ...WEB, javaVersion: 17 }, moved)).toContain('missing on n2,')
})

test('a node that has not reported yet neither changes the Java nor counts as missing it', () => {
  const hosts = hostsWith([25, 17], { javas: [], memoryBytes: 0 })
  const context = { record: recordOn(17), hosts, instances: on('n2') }
  expect(chooseJava(WEB, context)).toBe(17)
  expect(missingJavaOf({ ...WEB, javaVersion: 17 }, context)).toBeUndefined()
})

test('apply warns of a new Java version, and of the nodes that do not have it', () => {
  const hosts = hostsWith([21], [25], [])
  expect(javaWarnings(revisionOn(21), revisionOn(21), hosts)).toEqual([])
  expect(javaWarnings(revisionOn(11), revisionOn(21), hosts)).toEqual([
    'web moves from Java 11 to Java 21, because its classes require Java 17 or newer',
    'web cannot run on n2 until Java 21 is installed there',
  ])
})

test('an old revision records only a running Java that all its nodes have', () => {
  const running = (version, ...javas) => ({ javas, runningJavas: { v1: version } })
  const recorded = (...hosts) =>
    withRunningJavas(recordOn(undefined), on('n1', 'n2'), hostsWith(...hosts)).desired.slices[0]
  expect(recorded(running(17, 25, 17), [25, 17])).toMatchObject({ javaVersion: 17, build: 'v1' })
  expect(recorded(running(25, 25, 17), running(17, 17)).javaVersion).toBe(17)
  expect(recorded(running(25, 25), running(17, 17)).javaVersion).toBeUndefined()
})

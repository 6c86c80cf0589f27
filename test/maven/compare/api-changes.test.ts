import { expect, test } from 'vitest'
import { describeDetail, describeKind, verdictOf } from '../../../src/api-types/compare-text.ts'
import { compareApis, LISTED_MAX } from '../../../src/maven/compare/classes/api-changes.ts'
import { noPause } from './fixture.ts'

/** A public class with public members, each given as `name:descriptor`. */
function type(name, ids = [], more = {}) {
  const members = ids.map((id) => ({
    name: id.split(':')[0],
    descriptor: id.split(':')[1],
    flags: 1,
  }))
  return { name, members, flags: 1, declaredFlags: 1, java: 8, interfaces: [], ...more }
}

function compare(before, after, pause = noPause) {
  const byName = (types) => new Map(types.map((it) => [it.name, it]))
  return compareApis(byName(before), byName(after), pause)
}

const SUB = type('B', [], { superclass: 'A' })
const HIDDEN = { flags: 0, declaredFlags: 0 }
const FOREIGN = { superclass: 'org/Base' }

test.each([
  [
    'a member that moves up is no change',
    [type('A'), type('B', ['m:()V'], { superclass: 'A' })],
    [type('A', ['m:()V']), SUB],
    [],
  ],
  [
    'an inherited member is reported once',
    [type('A', ['m:()V']), SUB],
    [type('A'), SUB],
    ['removed A void m()'],
  ],
  [
    "a hidden superclass's member is reported for the subclass",
    [type('A', ['f:[[I'], HIDDEN), SUB],
    [type('A', [], HIDDEN), SUB],
    ['removed B int[][] f'],
  ],
  [
    'packages are shown if only they differ',
    [type('A', ['m:(Ljavax/X;)V'])],
    [type('A', ['m:(Ljakarta/X;)V'])],
    ['signature changed A void m(X) now void m(jakarta.X)'],
  ],
  [
    'an unknown superclass may supply a method, but no constructor',
    [type('A', ['m:()V', '<init>:()V'], FOREIGN)],
    [type('A', [], FOREIGN)],
    ['removed A A()', 'possibly removed A void m() unless inherited from org.Base'],
  ],
  [
    'a cycle of superclasses ends',
    [type('A', ['m:()V'])],
    [type('A', [], { superclass: 'B' }), SUB],
    ['removed A void m()'],
  ],
  [
    'an unknown interface may supply a lost interface, but no lost superclass',
    [type('A', [], { ...FOREIGN, interfaces: ['I'] })],
    [type('A', [], { interfaces: ['J'] })],
    [
      'supertype removed A - no longer a org.Base',
      'supertype possibly removed A - no longer a I, unless inherited from J',
    ],
  ],
  [
    'a class keeps the supertypes of its new superclass in the JDK, which may supply a method',
    [type('A', ['read:()I'], { superclass: 'java/io/InputStream' })],
    [type('A', [], { superclass: 'java/io/FilterInputStream' })],
    ['possibly removed A int read() unless inherited from java.io.FilterInputStream'],
  ],
  [
    'a superclass in the JDK is known not to supply another',
    [type('A', [], { superclass: 'java/io/FilterInputStream' })],
    [type('A', [], { superclass: 'java/io/InputStream' })],
    ['supertype removed A - no longer a java.io.FilterInputStream'],
  ],
])('%s', async (_, before, after, expected) => {
  const { breaking, uncertain } = await compare(before, after)
  const lines = [...breaking, ...uncertain].map((it) =>
    `${describeKind(it)} ${it.className} ${it.member ?? '-'} ${describeDetail(it)}`.trim(),
  )
  expect(lines).toEqual(expected)
})

test.each([
  ['a new optional class', [11], [11, 22], undefined],
  ['a raised optional class', [11, 11, 17], [11, 11, 22], undefined],
  ['a rise below an optional class', [11, 11, 22], [17, 17, 22], { from: 11, to: 17 }],
  ['a rise among more shaded classes', [5, 5, 5, 8, 8], [5, 5, 5, 11, 11], { from: 8, to: 11 }],
  ['shaded classes that catch up', [5, 5, 11, 11, 11], [8, 8, 11, 11, 11], undefined],
])('the Java level is right with %s', async (_, before, after, expected) => {
  const typesOf = (levels) => levels.map((java, index) => type(`C${index}`, [], { java }))
  expect((await compare(typesOf(before), typesOf(after))).java).toEqual(expected)
})

test('the headline counts each answer', () => {
  const answers = ['would-break', 'may-break', 'not-checked', 'links', 'links']
  const releases = answers.map((answer, index) => ({ dependent: `d${index}`, answer }))
  const dependents = { releases, thirdParty: [{ dependents: ['d0', 'd1'] }] }
  expect(verdictOf({ to: '2', isFromUsed: true, dependents }).headline).toBe(
    'With the upgrade to 2, 1 of 5 applications would break, 1 may break in a library, 1 was not checked, and 2 link.',
  )
})

test.each([
  [1, 'the only application links'],
  [2, 'both applications link'],
  [3, 'all 3 applications link'],
])('the headline is a sentence if all of %i answers are the same', (length, clause) => {
  const dependents = { releases: Array.from({ length }, () => ({ answer: 'links' })) }
  const { headline } = verdictOf({ to: '2', isFromUsed: true, dependents })
  expect(headline).toBe(`With the upgrade to 2, ${clause}.`)
})

test('the verdict is good only if nothing is in doubt', async () => {
  const old = type('A', ['m:()V'], FOREIGN)
  const toneOf = async (now, dependents?) =>
    verdictOf({ api: await compare([old], [now]), dependents }).tone
  expect(await toneOf(old)).toBe('good')
  expect(await toneOf({ ...old, members: [] })).toBe('warning')
  expect(await toneOf({ ...old, java: 17 })).toBe('bad')
  expect(await toneOf(old, { releases: [], isComplete: false })).toBe('warning')
})

test('the verdict does not deny dependents that may be hidden from the user', async () => {
  const dependents = { releases: [], isComplete: true }
  const { details } = verdictOf({ api: await compare([], []), dependents })
  expect(details).toEqual(['No dependents were checked.'])
})

test('a huge class is compared in steps, and its changes are counted beyond the list', async () => {
  const ids = Array.from({ length: 10_000 }, (_, index) => `m${index}:()V`)
  let pauses = 0
  const api = await compare([type('A', ids)], [type('A')], async () => void pauses++)
  expect([api.breaking.length, api.totalBreaking]).toEqual([LISTED_MAX, ids.length])
  expect(pauses).toBeGreaterThan(100)
})

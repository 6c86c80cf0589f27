import { createHash } from 'node:crypto'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { utf8 } from '../../../../src/base/bytes.ts'
import type { Precondition } from '../../../../src/maven/store/precondition.ts'
import { openRepository } from '../../fixture.ts'

const NOTES = 'notes/today.txt'
const JAR = 'com/acme/app/1.0/app-1.0.jar'
const ABSENT: Precondition = { ifMatch: undefined, ifNoneMatch: '*' }

let repository: Awaited<ReturnType<typeof openRepository>>

beforeEach(async () => {
  repository = await openRepository('any')
})
afterEach(() => repository.close())

function etagOf(body: string): string {
  return `"${createHash('sha256').update(body).digest('hex')}"`
}

function matching(ifMatch: string): Precondition {
  return { ifMatch, ifNoneMatch: undefined }
}

async function remove(path: string, precondition: Precondition): Promise<string> {
  const removed = await repository.remove(path, precondition)
  return removed.ok ? 'removed' : removed.error.kind
}

/** A body before whose end something else happens. */
async function* slowly(body: string, meanwhile: () => Promise<unknown>) {
  await meanwhile()
  yield utf8(body)
}

test.each([NOTES, JAR])('If-None-Match: * creates %s once, whatever its bytes', async (path) => {
  expect(await repository.put(path, 'one', ABSENT)).toBe('created')
  expect(await repository.put(path, 'one', ABSENT)).toBe('precondition')
  expect(await repository.put(path, 'another', ABSENT)).toBe('precondition')
})

test('If-Match replaces the very file that it names, in a list too, or any', async () => {
  expect(await repository.put(NOTES, 'one', matching('*'))).toBe('precondition')
  await repository.put(NOTES, 'one')
  for (const wrong of [etagOf('two'), `W/${etagOf('one')}`]) {
    expect(await repository.put(NOTES, 'two', matching(wrong))).toBe('precondition')
  }
  const either = `"x", ${etagOf('one')}`
  expect(await repository.put(NOTES, 'two', matching(either))).toBe('replaced')
  expect(await repository.put(NOTES, 'three', matching('*'))).toBe('replaced')
})

test.each([NOTES, JAR])(
  'a condition on %s that ceases to hold while the body comes refuses the upload',
  async (path) => {
    const first = () => repository.put(path, 'same')
    expect(await repository.put(path, slowly('same', first), ABSENT)).toBe('precondition')
  },
)

test('a release that was deleted and deployed anew is not the one that the condition names', async () => {
  await repository.put(JAR, 'one')
  const anew = async () => {
    await remove(JAR, matching('*'))
    await repository.put(JAR, 'two')
  }
  const condition = matching(etagOf('one'))
  expect(await repository.put(JAR, slowly('two', anew), condition)).toBe('precondition')
})

test('of two that replace the same file, the second is refused', async () => {
  await repository.put(NOTES, 'one')
  const condition = matching(etagOf('one'))
  const first = () => repository.put(NOTES, 'two', condition)
  expect(await repository.put(NOTES, slowly('three', first), condition)).toBe('precondition')
  expect(await remove(NOTES, matching(etagOf('two')))).toBe('removed')
})

test('a file in quarantine is not there for a condition either', async () => {
  await repository.put(JAR, 'damaged')
  await repository.put(`${JAR}.sha1`, '0'.repeat(40))
  expect(await repository.put(JAR, 'sound', matching('*'))).toBe('precondition')
  expect(await repository.put(JAR, 'sound', ABSENT)).toBe('replaced')
})

test('a removal takes only the file that its condition names', async () => {
  await repository.put(NOTES, 'one')
  expect(await remove(NOTES, matching(etagOf('two')))).toBe('precondition')
  expect(await remove(NOTES, ABSENT)).toBe('precondition')
  expect(await remove(NOTES, matching(etagOf('one')))).toBe('removed')
  expect(await remove(NOTES, matching('*'))).toBe('not-found')
})

test('a removal looks again when the file has changed since it looked', async () => {
  await repository.put(NOTES, 'one')
  const { store } = repository
  const write = store.write.bind(store)
  store.write = async (...first) => {
    store.write = write
    await repository.put(NOTES, 'two')
    return write(...first)
  }
  expect(await remove(NOTES, matching(etagOf('one')))).toBe('precondition')
  expect(await remove(NOTES, matching(etagOf('two')))).toBe('removed')
})

test.each([
  `${JAR}.sha1`,
  'com/acme/app/maven-metadata.xml',
  'com/acme/app/1.0-SNAPSHOT/app-1.0-SNAPSHOT.jar',
])('an upload that has no file of its name refuses a condition: %s', async (path) => {
  expect(await repository.put(path, 'body', ABSENT)).toBe('invalid')
})

test('the removal of a directory refuses a condition and removes nothing', async () => {
  await repository.put(JAR, 'one')
  expect(await remove('com/acme/app/1.0', matching('*'))).toBe('invalid')
  expect(await repository.put(JAR, 'one')).toBe('unchanged')
})

test.each(['', 'x', '"x" "y"', '"x', '*, "x"'])(
  '%j is no condition, and refused',
  async (value) => {
    expect(await repository.put(NOTES, 'one', matching(value))).toBe('invalid')
    const none: Precondition = { ifMatch: undefined, ifNoneMatch: value }
    expect(await repository.put(NOTES, 'one', none)).toBe('invalid')
  },
)

import { expect, test } from 'vitest'
import type { FileFact } from '../../../src/maven/model/file-fact.ts'
import { openRepository } from '../fixture.ts'

const HOME = 'com/acme/app'
const file = (version: string) => `${HOME}/${version}/app-${version}.jar`

test('tells the present state, and takes over what has not changed', async () => {
  const { facts, repository, remove, put, close } = await openRepository('release')
  const read = async (): Promise<readonly FileFact[]> => {
    const known = await facts.of(repository.name, HOME)
    if (!known.ok) throw new Error(known.error.kind)
    return known.value.files
  }
  await put(file('1.0'), 'one')
  await put(file('1.1'), 'two')
  const [one, two] = await read()
  expect([one?.path, two?.path]).toEqual([file('1.0'), file('1.1')])

  expect(await put(`${file('1.1')}.sha1`, '0'.repeat(40))).toBe('mismatch')
  const [oneAgain, quarantined] = await read()
  expect(oneAgain).toBe(one)
  expect(quarantined).toEqual({ ...two, quarantined: true })

  await remove(file('1.0'))
  await put(file('1.2'), 'three')
  expect((await read()).map(({ path }) => path)).toEqual([file('1.1'), file('1.2')])
  await close()
})

test('keeps the records of a release until one of its files changes', async () => {
  const { facts, repository, remove, put, close } = await openRepository('release')
  const artifact = { repository: repository.name, artifactDirectory: HOME }
  const read = async () => (await facts.records(artifact, '1.0')).value
  expect(await read()).toEqual([])

  await put(file('1.0'), 'one')
  const records = await read()
  expect(records.map(({ sortKey }) => sortKey)).toEqual([file('1.0')])
  await put(file('1.0.1'), 'another version')
  expect(await read()).toBe(records)

  expect(await put(`${file('1.0')}.sha1`, '0'.repeat(40))).toBe('mismatch')
  expect(await read()).not.toEqual(records)
  await remove(file('1.0'))
  expect(await read()).toEqual([])
  await close()
})

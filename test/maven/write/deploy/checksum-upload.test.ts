import { createHash } from 'node:crypto'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { openRepository } from '../../fixture.ts'

const JAR = 'com/acme/app/1.0-SNAPSHOT/app-1.0-SNAPSHOT.jar'

let repository: Awaited<ReturnType<typeof openRepository>>

beforeEach(async () => {
  repository = await openRepository('snapshot')
})
afterEach(() => repository.close())

function putSum(algorithm: string, body: string): Promise<string> {
  const sum = createHash(algorithm).update(body).digest('hex')
  return repository.put(`${JAR}.${algorithm}`, sum)
}

/** Which builds are hidden, the oldest first. */
async function quarantined(): Promise<boolean[]> {
  const facts = await repository.facts.of('r', 'com/acme/app')
  if (!facts.ok) throw new Error(facts.error.kind)
  return facts.value.files.map((fact) => fact.quarantined)
}

test('finds the build that it is for when another upload of the SNAPSHOT name came between', async () => {
  await repository.put(JAR, 'of A')
  await repository.put(JAR, 'of B')
  for (const algorithm of ['sha1', 'md5', 'sha512']) {
    expect(await putSum(algorithm, 'of A')).toBe('created')
    expect(await putSum(algorithm, 'of B')).toBe('created')
  }
  expect(await quarantined()).toEqual([false, false])
})

test('that fits no build hides the newest one', async () => {
  await repository.put(JAR, 'of A')
  await repository.put(JAR, 'of B')
  expect(await putSum('sha1', 'of C')).toBe('mismatch')
  expect(await quarantined()).toEqual([false, true])
})

test('hides an upload that was damaged on the way, though the build before had the right bytes', async () => {
  await repository.put(JAR, 'same')
  expect(await putSum('sha1', 'same')).toBe('created')
  await repository.put(JAR, 'sane')
  expect(await putSum('sha1', 'same')).toBe('mismatch')
  expect(await quarantined()).toEqual([false, true])
})

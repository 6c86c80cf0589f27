import { expect, test } from 'vitest'
import { Semaphore } from '../../src/base/semaphore.ts'

const pending = () => Promise.withResolvers<string>()

test('turns are taken first come, first served, and refused when too many wait', async () => {
  const turns = new Semaphore(1, 1)
  const first = pending()
  const taken = turns.run(() => first.promise)
  const next = turns.run(async () => 'next')
  expect(await turns.run(async () => 'third')).toBeUndefined()
  first.resolve('first')
  expect([await taken, await next]).toEqual(['first', 'next'])
})

test('who gives up waiting has no turn, and takes none from those behind', async () => {
  const turns = new Semaphore(1, 4)
  const [first, givenUp] = [pending(), pending()]
  const taken = turns.run(() => first.promise)
  const impatient = turns.run(async () => 'impatient', givenUp.promise)
  const patient = turns.run(async () => 'patient')
  givenUp.resolve('')
  expect(await impatient).toBeUndefined()
  first.resolve('first')
  expect([await taken, await patient]).toEqual(['first', 'patient'])
})

test('more permits start waiting tasks at once, and fewer hold back the next ones', async () => {
  const turns = new Semaphore(1, 4)
  const tasks = [pending(), pending(), pending()]
  let started = 0
  const runs = tasks.map(({ promise }) => turns.run(() => ++started && promise))
  turns.resize(2)
  turns.resize(1)
  tasks[0].resolve('')
  await runs[0]
  expect(started).toBe(2)
  tasks[1].resolve('')
  tasks[2].resolve('last')
  expect(await runs[2]).toBe('last')
})

test('to give up when the turn has come changes nothing', async () => {
  const turns = new Semaphore(1, 4)
  const [first, givenUp] = [pending(), pending()]
  const taken = turns.run(() => first.promise, givenUp.promise)
  givenUp.resolve('')
  first.resolve('first')
  expect(await taken).toBe('first')
})

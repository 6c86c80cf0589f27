import { expect, test } from 'vitest'
import { RolloutWait } from '../../../../src/cli/commands/blueprint/blueprint-wait.ts'

const STATUS = {
  name: 'shop',
  revision: 2,
  state: 'changing',
  instances: [],
  waitingFor: [],
  minHealthyMs: 5_000,
  startTimeoutMs: 60_000,
}

const instance = (state, more = {}) => ({ id: 'web.1', node: 'n1', state, restarts: 0, ...more })

/** Waits for revision 2 with one status a second, for an hour at most. */
function wait(statusAt, pausedSlice) {
  const rollout = new RolloutWait(2, pausedSlice)
  for (let second = 0; second < 3_600; second++) {
    const outcome = rollout.outcomeOf({ ...STATUS, ...statusAt(second) }, second * 1_000)
    if (outcome !== undefined) return { second, isOk: outcome.ok, ...outcome.error }
  }
  return undefined
}

test.each([
  ['a failed instance', { state: 'degraded', instances: [instance('failed')] }, 25, /failed/],
  ['a lost node with data', { instances: [instance('lost')] }, 25, /cannot be reached/],
  ['an instance that stays unhealthy', { instances: [instance('unhealthy')] }, 185, /unhealthy/],
  ['a service that never runs', { waitingFor: ['caching'] }, 185, /caching is not running/],
])('the wait ends beside %s', (_, status, second, why) => {
  expect(wait(() => status)).toMatchObject({ second, lines: [expect.stringMatching(why)] })
})

test('a crash loop is no progress', () => {
  const states = ['starting', 'healthy', 'waiting']
  const looping = (second) => instance(states[second % 3], { restarts: Math.floor(second / 3) })
  expect(wait((second) => ({ instances: [looping(second)] })).message).toMatch(/no progress/)
})

test('a slow rollout is awaited as long as it advances, also beside a failed old instance', () => {
  const statusAt = (second) => ({
    state: second < 3_000 ? 'changing' : 'healthy',
    instances: [instance('failed'), instance('starting', { id: `${Math.floor(second / 100)}` })],
  })
  expect(wait(statusAt)).toEqual({ second: 3_000, isOk: true })
})

test('a rollback that does not end either is reported with the first failure', () => {
  const failure = { revision: 2, slice: 'web', reason: 'ended with code 1', log: [] }
  expect(wait(() => ({ revision: 3, failure, instances: [instance('unhealthy')] }))).toMatchObject({
    message: expect.stringContaining('ended with code 1'),
    next: expect.stringContaining('is not healthy after the rollback'),
  })
})

test('a canary is awaited until it has stayed healthy', () => {
  const canaryAt = (second) => ({ revision: 2, hasStarted: second >= 5, slices: [] })
  const statusAt = (second) => ({ revision: 1, state: 'healthy', canary: canaryAt(second) })
  expect(wait(statusAt)).toEqual({ second: 5, isOk: true })
})

test('a missing class is explained', () => {
  const log = ['Exception in thread "main" java.lang.NoClassDefFoundError: Lib']
  const failure = { revision: 2, slice: 'web', reason: 'ended with code 1', log }
  expect(wait(() => ({ state: 'failed', failure })).next).toMatch(/--classpath pom/)
})

test.each([
  [{ revision: 3 }, 'revision 3, which ann applied'],
  [
    { revision: 4, historyRevision: 1, failure: { revision: 3 } },
    'a restart of or return to revision 1, which ann applied',
  ],
  [{ revision: 1, canary: { revision: 3 } }, 'the canary revision 3'],
])('the wait fails at once when it sees %j', (status, successor) => {
  expect(wait(() => ({ state: 'healthy', by: 'ann', ...status }))).toMatchObject({
    second: 0,
    message: `while this command was waiting, shop revision 2 was replaced by ${successor}`,
  })
})

test('a pause is awaited until its instances have stopped, unless somebody undoes it', () => {
  const statusOf = (wanted, ...states) => ({
    state: 'healthy',
    slices: [{ name: 'web', wanted }],
    instances: states.map((state) => instance(state, { slice: 'web' })),
  })
  const draining = [statusOf(1, 'healthy'), statusOf(0, 'healthy'), statusOf(0, 'leaving')]
  const endingWith = (last) => wait((second) => draining[second] ?? last, 'web')
  expect(endingWith(statusOf(0))).toEqual({ second: 3, isOk: true })
  expect(endingWith(statusOf(1, 'healthy')).message).toContain('web was scaled up')
})

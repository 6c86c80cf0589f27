/** Sends the same requests to a group whose member `vendor` is healthy, and then failing. */
import * as fc from 'fast-check'
import { openGroup } from './group.ts'

export const ABSENCE_INVARIANT =
  'the state of a member that is known to lack a file does not matter'

export const MEMBER_FAULTS = {
  down: () => 'reset',
  overloaded: () => ({ status: 503 }),
  hanging: () => 'hang',
  limiting: () => ({ status: 429, headers: { 'retry-after': '30' } }),
  'rejecting its password': () => ({ status: 401 }),
  'asking to sign in': () => ({ status: 203, body: '<html><title>Sign In</title></html>' }),
  parked: () => ({ body: '<html><title>This domain is for sale</title></html>' }),
  empty: () => ({ body: '' }),
}

export const LOGIN = { username: 'ci', password: 'secret' }

/** Longer than any response stays fresh in a cache. */
export const DAY_MS = 24 * 60 * 60_000

const anyPlan = fc.record({
  members: fc.shuffledSubarray(['central', 'vendor', 'mixed'], { minLength: 3 }),
  login: fc.constantFrom({}, LOGIN),
  requests: fc.array(
    fc.record({
      servers: fc.subarray(['central', 'mixed']),
      isQuarantined: fc.constantFrom(false, false, false, true),
      ending: fc.constantFrom('list', '.pom', '.pom', '.jar', '.module'),
      pauseMs: fc.constantFrom(0, 0, 5_000, DAY_MS),
    }),
    { minLength: 10, maxLength: 14 },
  ),
})

/** Returns the responses. `evidence` says how the group knows that `vendor` lacks the files. */
export async function runKnownAbsence(seed: number, evidence: 'exclusive' | '404', fault?) {
  const [{ members, login, requests }] = await fc.sample(fc.noBias(anyPlan), { seed, numRuns: 1 })
  const exclusive = evidence === 'exclusive' ? ['com.vendor'] : []
  const group = await openGroup(members, { vendor: { ...login, exclusive }, central: LOGIN })
  const { run, clock, network, standIns } = group
  const libraryOf = (index) => `org.lib:${requests[index].isQuarantined ? 'bad' : 'lib'}${index}`
  const send = (index, from = 'public') => {
    const { ending } = requests[index]
    if (ending === 'list') return group.versions(libraryOf(index), from)
    if (ending === '.pom') return group.pom(libraryOf(index), '1', from)
    return group.has(libraryOf(index), '1', ending, from)
  }
  for (const [index, { servers }] of requests.entries()) {
    for (const server of servers) standIns.publish(server, libraryOf(index), '1')
    if (evidence === '404') await run(send(index, 'vendor'))
  }
  await clock.advance(DAY_MS)
  network.faults.set('central', (path) => (path.includes('/bad') ? { status: 403 } : undefined))
  network.faults.set('vendor', fault)
  const responses = []
  for (const [index, { ending, pauseMs }] of requests.entries()) {
    responses.push(`${libraryOf(index)} ${ending}: ${await run(send(index))}`)
    await clock.advance(pauseMs)
  }
  return responses
}

import { expect, test } from 'vitest'
import { callOneOf } from '../../../src/slice/calls/attempts.driver.ts'
import { CallLink, type CallOutcome, type Serve } from '../../../src/slice/calls/link.driver.ts'

/** Two ends of a connection; what one sends, the other has after the current event. */
function connected(serve: Serve, idempotent: readonly string[] = []) {
  let waitingBytes = 0
  const pipe = (to: () => CallLink) => (pieces: readonly Uint8Array[]) => {
    for (const piece of pieces) setImmediate(() => to().receive(Buffer.from(piece)))
  }
  const left = Promise.withResolvers<void>()
  const caller: CallLink = new CallLink({
    ...{ idempotent, send: pipe(() => callee), waitingBytes: () => waitingBytes },
    onDrained: left.resolve,
  })
  const callee: CallLink = new CallLink({ send: pipe(() => caller), waitingBytes: () => 0, serve })
  const ask = (name: string, waitMs = 5_000) =>
    new Promise<CallOutcome>((answer) => caller.call(name, '1', waitMs, answer))
  const fill = () => {
    waitingBytes = 1e9
  }
  return { caller, callee, ask, fill, left: left.promise }
}

const silent: Serve = () => {}
const echo: Serve = (name, _, _waitMs, answer) =>
  answer({ ok: true, value: name, mayRepeat: false })

test('a call without an answer ends in time, and a late answer goes to nobody', async () => {
  const late: (() => void)[] = []
  const { ask } = connected((name, body, waitMs, answer) => {
    if (name === 'slow') late.push(() => echo(name, body, waitMs, answer))
    else echo(name, body, waitMs, answer)
  })
  expect(await ask('slow', 30)).toMatchObject({ ok: false, error: { kind: 'timeout' } })
  const next = ask('next')
  for (const answer of late) answer()
  const outcome = await next
  expect(outcome.ok && `${outcome.value}`).toBe('next')
})

test('more calls than may be under way are answered, and do not wait', async () => {
  const { ask, fill } = connected(silent)
  const all = Array.from({ length: 8_192 }, () => ask('any', 300))
  const full = { ok: false, mayRepeat: true, error: { kind: 'overloaded' } }
  expect(await ask('one too many')).toMatchObject(full)
  expect(await Promise.all(all)).toHaveLength(8_192)
  fill()
  expect(await ask('to one that reads nothing')).toMatchObject(full)
})

test('a lost connection tells which calls may be repeated', async () => {
  const { ask, caller } = connected(silent, ['get'])
  const [get, add] = [ask('get'), ask('add')]
  caller.close()
  const lost = { ok: false, error: { kind: 'outcome-unknown' } }
  expect(await get).toMatchObject({ ...lost, mayRepeat: true })
  expect(await add).toMatchObject({ ...lost, mayRepeat: false })
  expect(await ask('later')).toMatchObject({ mayRepeat: true, error: { kind: 'no-instance' } })
})

test('who leaves answers what is under way, and is left then', async () => {
  const waiting: (() => void)[] = []
  const { ask, caller, callee, left } = connected((...call) => waiting.push(() => echo(...call)))
  const last = ask('last')
  await expect.poll(() => waiting.length).toBe(1)
  callee.leave()
  await expect.poll(() => caller.isOpen).toBe(false)
  waiting[0]?.()
  expect(await last).toMatchObject({ ok: true })
  await left
})

test.each(['цена', 'x'.repeat(260)])('a name that no frame can carry is not sent', async (name) => {
  expect(await connected(echo).ask(name)).toMatchObject({ error: { kind: 'unknown' } })
})

test('a reason that no frame can carry arrives shortened', async () => {
  const error = { kind: 'refused-input', detail: 'wrong; '.repeat(1_000_000) } as const
  const { ask } = connected((...call) => call[3]({ ok: false, error, mayRepeat: false }))
  expect(await ask('check')).toMatchObject({ error: { kind: 'refused-input' } })
})

test('a failure that comes just after the deadline is a time-out', async () => {
  const error = { kind: 'failed', detail: 'its own call has run out of time' } as const
  const { caller } = connected((_name, _body, waitMs, answer) => {
    setTimeout(answer, waitMs + 2, { ok: false, error, mayRepeat: false })
  })
  const wanted = { method: 'slow', body: '', endMs: performance.now() + 205 }
  const outcome = await new Promise((answer) => callOneOf([[caller]], wanted, answer, answer))
  expect(outcome).toMatchObject({ error: { kind: 'timeout' } })
})

test('an error of rounding makes no deadline longer', async () => {
  const { ask } = connected((_, body, waitMs, answer) => echo(`${waitMs}`, body, waitMs, answer))
  const outcome = await ask('remaining', 5_000.000_000_001)
  expect(outcome.ok && `${outcome.value}`).toBe('5000')
})

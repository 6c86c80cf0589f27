import { expect, test } from 'vitest'
import { OutboxRecovery } from '../../../src/maven/write/outbox-recovery.ts'
import { openLifecycle, unwrap } from '../lifecycle-fixture.ts'

const JAR = 'g/a/1/a-1.jar'
const { signal } = new AbortController()

/** A repository with a quota, whose map can lose an answer. */
async function open() {
  const opened = await openLifecycle({ quota: 1_000 })
  const { store, quotas, repository, events } = opened
  const write = store.artifacts.write.bind(store.artifacts)
  return {
    ...opened,
    /** The next write gets no answer. It happens at once, or when the result is called. */
    loseAnswer(when: 'at once' | 'later') {
      let late = async () => ({})
      store.artifacts.write = async (...given) => {
        store.artifacts.write = write
        late = () => write(...given)
        if (when === 'at once') await late()
        return { ok: false, error: { kind: 'outcome-unknown', reason: 'no answer' } }
      }
      return () => late()
    },
    audited: () => events.map(({ action, subject }) => `${action} ${subject}`),
    usedBytes: async () => unwrap(await quotas.usedBytes(repository)),
    pending: async () => unwrap(await store.scan('r/g/a', 'event:', String)).entries.length,
  }
}

test('a deploy that is stored despite a 503 is audited once, and charged once', async () => {
  const { put, outbox, loseAnswer, audited, usedBytes, pending } = await open()
  loseAnswer('at once')
  expect([await put(JAR, 'jar'), await put(JAR, 'jar')]).toEqual(['outcome-unknown', 'unchanged'])
  await outbox.drain(signal)
  expect([audited(), await usedBytes(), await pending()]).toEqual([[`deploy r/${JAR}`], 3, 0])
})

test('a deploy that was not stored gives its quota back, and cannot happen afterwards', async () => {
  const { put, get, pass, outbox, loseAnswer, audited, usedBytes, pending } = await open()
  const arrive = loseAnswer('later')
  await put(JAR, 'jar')
  expect(await usedBytes()).toBe(3)
  await outbox.drain(signal)
  expect(await arrive()).toMatchObject({ error: { kind: 'conflict' } })
  expect([audited(), await usedBytes(), await get(JAR)]).toEqual([[], 0, 'not-found'])
  pass(11)
  await outbox.drain(signal)
  expect([await pending(), outbox.isEmpty]).toEqual([0, true])
})

test('so are a promotion, a delete and a restore', async () => {
  const { deploy, admin, outbox, loseAnswer, audited, usedBytes } = await open()
  await deploy('g:a:1', { to: 'staging' })
  for (const [method, input, action, bytes] of [
    ['promote', { artifact: 'g:a:1', from: 'staging', to: 'r' }, 'promote', 31],
    ['delete', { target: 'g:a:1', repository: 'r' }, 'delete', 0],
    ['restore', { target: 'g:a:1' }, 'restore', 31],
  ]) {
    loseAnswer('at once')
    expect(await admin(method, input)).toMatchObject({ kind: 'outcome-unknown' })
    await outbox.drain(signal)
    expect([audited().at(-1), await usedBytes()]).toEqual([`${action} r/g/a/1`, bytes])
  }
})

test('another node publishes the events of one that has crashed', async () => {
  const opened = await open()
  const { put, loseAnswer, audited, pending } = opened
  await new OutboxRecovery(opened).recover(signal)
  loseAnswer('at once')
  await put(JAR, 'jar')
  const other = startPeer(opened)
  await other.recover(signal)
  await other.recover(signal)
  expect([audited(), await pending()]).toEqual([[`deploy r/${JAR}`], 0])
})

/** Starts another node. Its question to all nodes gets the result of `answers`. */
function startPeer({ startCore }, answers = () => ({ reports: [], hasSilentNodes: false })) {
  return new OutboxRecovery(startCore({ cluster: { indexerReports: async () => answers() } }))
}

test('the events of a node that was presumed dead are published when it really crashes', async () => {
  const opened = await open()
  const { put, loseAnswer, audited, pending } = opened
  await new OutboxRecovery(opened).recover(signal)
  let hasSilentNodes = true
  const peer = startPeer(opened, () => ({ reports: [], hasSilentNodes }))
  await peer.recover(signal)

  loseAnswer('at once')
  await put(JAR, 'jar')
  // All artifacts are searched once, and not again and again while a node stays down.
  await peer.recover(signal)
  expect(await pending()).toBe(1)
  hasSilentNodes = false
  await peer.recover(signal)
  expect([audited(), await pending()]).toEqual([[`deploy r/${JAR}`], 0])
})

test('a search publishes the events of a source that a backup no longer lists', async () => {
  const opened = await open()
  const { put, loseAnswer, audited, pending } = opened
  loseAnswer('at once')
  await put(JAR, 'jar')
  const nodeOfBackup = startPeer(opened)
  await nodeOfBackup.recover(signal)
  await startPeer(opened).recover(signal)
  expect([audited(), await pending()]).toEqual([[`deploy r/${JAR}`], 0])
})

test('a search leaves the events of running nodes alone', async () => {
  const opened = await open()
  const { put, loseAnswer, audited, pending, serverId } = opened
  await new OutboxRecovery(opened).recover(signal)
  loseAnswer('at once')
  await put(JAR, 'jar')
  const answers = () => ({ reports: [{ serverId }], hasSilentNodes: false })
  await startPeer(opened, answers).recover(signal)
  await startPeer(opened, answers).recover(signal)
  expect([audited(), await pending()]).toEqual([[], 1])
})

test('an event stays until the audit log has it, and is published again if that drops it', async () => {
  const opened = await open()
  const { put, audit, outbox, audited, pending } = opened
  await put(JAR, 'jar')
  for (const state of ['pending', 'dropped', 'stored']) {
    audit.confirm = async () => state
    await outbox.drain(signal)
    expect([await pending(), outbox.isEmpty]).toEqual([1, false])
  }
  await new OutboxRecovery(opened).recover(signal)
  expect([audited().length, await pending(), outbox.isEmpty]).toEqual([2, 0, true])
})

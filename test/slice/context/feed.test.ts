import { hash } from 'node:crypto'
import { once } from 'node:events'
import { CallError, defineAdminMethod } from 'aether/slice'
import { afterEach, beforeEach, describe, expect, test } from 'vitest'
import * as z from 'zod'
import { createPrincipal } from '../../../src/slice/index.ts'
import { ContextNode } from './fixture.ts'

const VIEW = {
  self: 'n1',
  members: [{ node: 'n1', isUp: true }],
  blueprints: { shop: { tokenSha256: hash('sha256', 'of shop') } },
  tokens: [
    { sha256: hash('sha256', 'of root'), name: 'root' },
    { sha256: hash('sha256', 'of ci'), name: 'ci', blueprint: 'shop' },
  ],
}

let node: ContextNode
beforeEach(async () => {
  node = await ContextNode.open()
  node.publish(VIEW)
})
afterEach(() => node.close())

describe('the feed', () => {
  test('gives the view and its changes; a part that has not changed stays the same object', async () => {
    const views = []
    await node.client().feed.watch((view) => views.push(view))
    expect(views).toEqual([VIEW])
    node.publish({ ...structuredClone(VIEW), members: [], tokens: undefined })
    await expect.poll(() => views).toHaveLength(2)
    expect(views[1]).toStrictEqual({ self: 'n1', members: [], blueprints: VIEW.blueprints })
    expect(views[1].blueprints).toBe(views[0].blueprints)
  })

  test('brings the time for deletions, before which nothing is old enough', async () => {
    node.clusterAheadMs = -86_400_000
    const { feed, deletionClock } = node.client()
    expect(deletionClock.reachedMs()).toBe(0)
    await feed.watch(() => {})
    for (const timeMs of [deletionClock.reachedMs(), deletionClock.stampMs()]) {
      expect(Math.round((timeMs - Date.now()) / 3_600_000)).toBe(-24)
    }
  })

  test('skips the views that a process is too slow for, and ends with the latest', async () => {
    const seen = []
    await node.client().feed.watch(({ self }) => seen.push(self))
    for (let count = 1; count <= 100; count++) node.publish({ ...VIEW, self: `n${count}` })
    await expect.poll(() => seen.at(-1)).toBe('n100')
    expect(seen.length).toBeLessThanOrEqual(3)
  })

  test('knows whose a token is, also while the node is away, until it is revoked', async () => {
    const { feed } = node.client()
    await feed.watch(() => {})
    expect(feed.disconnectedMs).toBe(0)
    await node.stop()
    expect(feed.disconnectedMs).toBeGreaterThan(0)
    expect(['of shop', 'of root', 'of ci', ''].map((token) => feed.identify(token))).toEqual([
      { kind: 'application', blueprint: 'shop' },
      { kind: 'administrator', name: 'root' },
      { kind: 'release', name: 'ci', blueprint: 'shop' },
      undefined,
    ])
    node.publish({ ...VIEW, tokens: [] })
    await node.start()
    await expect.poll(() => feed.identify('of root')).toBeUndefined()
    expect(feed.disconnectedMs).toBe(0)
  })

  test('asks the node for the rights of any other token', async () => {
    const { feed } = node.client()
    const { principal, validUntilMs } = (await feed.verify('of reader')).value
    expect([principal.name, principal.may('read'), principal.may('deploy')]).toEqual([
      'reader',
      true,
      false,
    ])
    expect(validUntilMs).toBeLessThanOrEqual(Date.now() + 60_000)
    for (const token of ['of nobody', 'x'.repeat(100_000)]) {
      expect(await feed.verify(token)).toEqual({ ok: true, value: undefined })
    }
  })

  test('throws at once for a report that is no JSON, also before it has connected', async () => {
    const { feed } = node.client()
    expect(() => feed.report({ status: { settled: 1n } })).toThrow('BigInt')
    feed.report({ routing: { version: '1' } })
    await expect.poll(() => node.reports).toEqual([{ service: 'flags', routing: { version: '1' } }])
  })

  test('gives a node that has restarted the latest reports and figures', async () => {
    const client = node.client()
    const figure = { blueprint: 'shop', name: 'lag_messages', value: 7 }
    client.feed.report({ status: { boot: 'a' } })
    client.feed.report({ routing: { version: '1' } })
    client.reportLoad([figure])
    await expect.poll(() => node.connections.load()).toHaveLength(1)
    await node.stop()
    node.reports.length = 0
    client.feed.report({ routing: { version: '2' } })
    await node.start()
    await expect
      .poll(() => node.connections.load())
      .toMatchObject([{ service: 'flags', ...figure }])
    expect(node.reports).toEqual([
      { service: 'flags', status: { boot: 'a' }, routing: { version: '2' } },
    ])
  })
})

describe('an admin method', () => {
  const principal = createPrincipal({
    name: 'user:alice',
    isAnonymous: false,
    permissions: [{ action: 'deploy', repository: 'releases' }],
  })

  function call(run, input = {}, given = {}) {
    const spec = { name: 'run', description: '', input: z.object({ n: z.int().default(1) }) }
    node.client().serveAdmin([defineAdminMethod(spec, run)])
    const { signal } = new AbortController()
    const quiet = { principal, signal, progress() {}, async audit() {} }
    return node.connections.callAdmin('flags', 'run', input, { ...quiet, ...given })
  }

  test("knows its caller's name and rights, and can show progress and audit", async () => {
    const heard = []
    const note = async (...event) => void heard.push(event)
    const result = call(
      async ({ n }, { principal, progress, audit }) => {
        progress({ message: 'half' })
        await audit('flag a', { action: 'drop' })
        const rights = [{ repository: 'releases' }, {}].map((it) => principal.may('deploy', it))
        return { n, by: principal.name, rights }
      },
      {},
      { progress: note, audit: note },
    )
    expect((await result).value).toEqual({ n: 1, by: 'user:alice', rights: [true, false] })
    expect(heard).toEqual([[{ message: 'half' }], ['flag a', { action: 'drop' }]])
  })

  test.each([
    [new CallError('unknown', 'no such flag'), {}, 'not-found', /no such flag/],
    [new Error('a secret'), {}, 'failed', /^The method failed/],
    [new Error('not reached'), { n: 'one' }, 'invalid', /^n: /],
  ])('that throws %s for %j is refused as %s', async (error, input, kind, detail) => {
    const { error: refusal } = await call(() => Promise.reject(error), input)
    expect(refusal).toEqual({ kind, detail: expect.stringMatching(detail) })
  })

  test('is aborted when its caller leaves', async () => {
    const caller = new AbortController()
    const run = async (_, { signal }) => {
      caller.abort()
      await once(signal, 'abort')
      return { isAborted: true }
    }
    expect((await call(run, {}, { signal: caller.signal })).value).toEqual({ isAborted: true })
  })

  test('is of unknown outcome when its process is lost', async () => {
    const { error } = await call(() => new Promise(() => node.cut()))
    expect(error.kind).toBe('outcome-unknown')
  })
})

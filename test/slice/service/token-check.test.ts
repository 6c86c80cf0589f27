import { hash } from 'node:crypto'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { TokenCheck } from '../../../src/slice/service/index.ts'
import { VirtualClock } from '../../support/twin/clock.ts'
import { ContextNode } from '../context/fixture.ts'

const tokenOf = (name, rest = {}) => ({ name, sha256: hash('sha256', `of ${name}`), ...rest })

const VIEW = {
  isAlone: false,
  blueprints: { shop: { tokenSha256: tokenOf('shop').sha256 } },
  tokens: [tokenOf('root')],
  expiringTokens: [tokenOf('ci', { blueprint: 'shop', expiresMs: 5_000 })],
}

let node: ContextNode
let timers: VirtualClock
let tokens: TokenCheck
let awayMs: number

beforeEach(async () => {
  node = await ContextNode.open()
  timers = new VirtualClock()
  awayMs = 0
  const remote = node.client().feed
  const feed = {
    verify: (token) => remote.verify(token),
    get disconnectedMs() {
      return awayMs
    },
  }
  tokens = new TokenCheck({ feed, clock: timers, timers })
})
afterEach(() => node.close())

async function settled(token: string) {
  await tokens.check(token).error?.asked
  return tokens.check(token)
}

test('no token is called unknown before the first view, or while the node is away', () => {
  expect(tokens.check('of root').error.kind).toBe('unavailable')
  tokens.use(VIEW)
  awayMs = 1
  expect(tokens.check('of root').value.kind).toBe('administrator')
  expect(tokens.check('of nobody').error.kind).toBe('unavailable')
})

test('a token works until it expires or is revoked', async () => {
  tokens.use(VIEW)
  const [ci, root] = ['of ci', 'of root'].map((token) => tokens.check(token).value)
  expect(ci).toMatchObject({ kind: 'release', blueprint: 'shop' })
  await timers.advance(4_999)
  expect(ci.isRevoked()).toBe(false)
  await timers.advance(1)
  expect([ci.isRevoked(), root.isRevoked()]).toEqual([true, false])
  expect(tokens.check('of ci').error.kind).toBe('expired')
  tokens.use({ ...VIEW, tokens: [] })
  expect(root.isRevoked()).toBe(true)
})

test('in a cluster, tokens that may have been revoked count for nothing', () => {
  tokens.use(VIEW)
  const root = tokens.check('of root').value
  awayMs = 60_001
  expect(root.isRevoked()).toBe(true)
  expect(tokens.check('of root').error.kind).toBe('unavailable')
  expect(tokens.check('of shop').value.kind).toBe('application')
  tokens.use({ ...VIEW, isAlone: true })
  expect(tokens.check('of root').ok).toBe(true)
})

test('the node is asked about a token that the view lacks, and again while it is used', async () => {
  tokens.use(VIEW)
  node.useTokens([tokenOf('new', { role: 'release', blueprint: 'shop' })])
  expect((await settled('of reader')).error.kind).toBe('unknown')
  expect((await settled('of nobody')).error.kind).toBe('unknown')
  const holder = (await settled('of new')).value
  expect(holder).toMatchObject({ kind: 'release', blueprint: 'shop' })
  node.useTokens([])
  await timers.advance(1_000)
  expect(holder.isRevoked()).toBe(false)
  await expect.poll(() => holder.isRevoked()).toBe(true)
})

test('a flood of wrong tokens does not reach the node', () => {
  tokens.use(VIEW)
  const checked = Array.from({ length: 1_000 }, (_, at) => tokens.check(`of ${at}`).error)
  expect(checked.filter(({ asked }) => asked)).toHaveLength(64)
  expect(tokens.check('of root').ok).toBe(true)
})

import { expect, test } from 'vitest'
import { forCurrent, keptByRetired } from '../../../src/platform/runner/handover.ts'

const spec = (id, more = {}) => ({ id, revision: '1', ...more })
const status = (id, more = {}) => ({ id, revision: '1', state: 'healthy', ...more })
const listen = { host: '127.0.0.1', ports: [80] }

test.each([
  ['healthy', true],
  ['starting', true],
  ['unhealthy', true],
  ['stopping', true],
  ['waiting', false],
  ['failed', false],
])('whether a retired runner keeps an instance that is %s: %s', (state, isKept) => {
  expect(keptByRetired([spec('a')], [status('a', { state })])).toHaveLength(isKept ? 1 : 0)
})

test('a retired runner gets no new instance, no new revision and no router', () => {
  const specs = [spec('new'), spec('changed', { revision: '2' }), spec('router', { listen })]
  expect(keptByRetired(specs, [status('changed'), status('router')])).toEqual([])
})

test('an instance starts in the current runner only after its old process has exited', () => {
  const specs = [spec('shop.web.1'), spec('shop.web.2')]
  expect(forCurrent(specs, [status('shop.web.1', { state: 'stopping' })])).toEqual([specs[1]])
  expect(forCurrent(specs, [])).toEqual(specs)
})

test('a router waits for the ports of any version that a retired runner still has', () => {
  const router = spec('http-routing.n1.bbbbbbbb', { listen })
  expect(forCurrent([router], [status('http-routing.n1.aaaaaaaa')])).toEqual([])
  expect(forCurrent([router], [status('shop.web.1')])).toEqual([router])
})

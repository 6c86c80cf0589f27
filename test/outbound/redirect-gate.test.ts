import { expect, test } from 'vitest'
import { isInternalAddress } from '../../src/outbound/inside-address.ts'
import { RedirectGate } from '../../src/outbound/redirect-gate.ts'

const outside = new RedirectGate(new URL('https://192.0.2.1/maven2'))
const inside = new RedirectGate(new URL('http://127.0.0.1/maven2'))

test.each([
  ['http://192.0.2.1/a', 'from HTTPS'],
  ['https://127.0.0.1/a', 'internal network'],
  ['https://[::1]/a', 'internal network'],
  // As URLs write it, this is 127.0.0.1.
  ['https://2130706433/a', 'internal network'],
])('refuses a redirect to %s', (url, why) => {
  expect(() => outside.check(new URL(url))).toThrow(why)
})

test('lets a server redirect to its like', () => {
  expect(() => outside.check(new URL('https://192.0.2.2/a'))).not.toThrow()
  expect(() => inside.check(new URL('http://127.0.0.2/a'))).not.toThrow()
  expect(() => inside.check(new URL('https://192.0.2.1/a'))).not.toThrow()
})

test('judges a name by its address', async () => {
  const lookUp = (gate: RedirectGate) =>
    new Promise((resolve) => gate.lookup('localhost', { all: true }, resolve))
  expect(await lookUp(outside)).toMatchObject({ message: expect.stringContaining('localhost') })
  expect(await lookUp(inside)).toBeNull()
  const behindProxy = new RedirectGate(new URL('https://192.0.2.1/a'), new Set(['localhost']))
  expect(await lookUp(behindProxy)).toBeNull()
  expect(() => behindProxy.check(new URL('https://localhost/a'))).toThrow('localhost')
})

test.each([
  ['10.1.2.3', true],
  ['172.31.0.1', true],
  ['172.32.0.1', false],
  ['127.0.0.1', true],
  ['169.254.1.1', true],
  ['[::1]', true],
  ['::ffff:10.0.0.1', true],
  ['fd00::1', true],
  ['fe80::1', true],
  ['2001:db8::1', false],
  ['192.0.2.1', false],
  ['upstream.example', undefined],
])('knows whether %s is an address of the internal network: %s', (address, isInside) => {
  expect(isInternalAddress(address)).toBe(isInside)
})

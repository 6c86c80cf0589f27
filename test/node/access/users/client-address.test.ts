import { expect, test } from 'vitest'
import { clientAddressOf } from '../../../../src/node/access/users/client-address.ts'

test.each([
  [{}, '127.0.0.1'],
  [{ 'x-forwarded-for': '192.0.2.9, 192.0.2.1' }, '192.0.2.1'],
  [{ 'x-forwarded-for': '192.0.2.1:50000' }, '192.0.2.1'],
  [{ 'x-forwarded-for': '2001:db8::7' }, '2001:db8::7'],
  [{ 'x-real-ip': '192.0.2.1' }, '192.0.2.1'],
  [{ forwarded: 'for=192.0.2.9, proto=https;For="[2001:db8::7]:4711"' }, '2001:db8::7'],
  [{ 'x-forwarded-for': 'unknown' }, '127.0.0.1'],
])('the client of a request with %j is %s', (headers, client) => {
  const socket = { remoteAddress: '127.0.0.1' }
  expect(clientAddressOf({ headers, socket })).toEqual({ peer: '127.0.0.1', client })
})

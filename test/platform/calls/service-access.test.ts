import { expect, test } from 'vitest'
import { blueprintOfCall } from '../../../src/platform/calls/service-access.ts'

test("an instance that names another blueprint's data is told what to call instead", () => {
  const call = { service: 'caching', named: 'shop', caller: 'depot' }
  expect(blueprintOfCall(call, { blueprints: new Map(), assignments: new Map() }).error).toEqual({
    kind: 'forbidden',
    detail: "depot can use only its own data in caching: call 'caching' instead of 'shop/caching'",
  })
})

import { expect, test } from 'vitest'
import { dependentVariables } from '../../../src/platform/launch/listening.ts'

const ON_LOOPBACK = { MANAGEMENT_SERVER_ADDRESS: '127.0.0.1' }

test.each([
  [{ MANAGEMENT_SERVER_PORT: '{port:admin}' }, [], ON_LOOPBACK],
  [{}, ['--management.server.port={port:admin}'], ON_LOOPBACK],
  [{ JAVA_TOOL_OPTIONS: '-ea -Dmanagement.server.port={port:admin}' }, [], ON_LOOPBACK],
  [{ QUARKUS_MANAGEMENT_PORT: '{port:admin}' }, [], { QUARKUS_MANAGEMENT_HOST: '127.0.0.1' }],
  [{ MANAGEMENT_SERVER_PORT: '{port}' }, [], {}],
  [{ MANAGEMENT_SERVER_PORT: '9001' }, [], {}],
  [
    { SERVER_REQUEST_HEADER_FORWARDED_STRATEGY: 'none' },
    [],
    { SERVER_FORWARD_HEADERS_STRATEGY: '' },
  ],
])('a slice with %j and %j also gets %j', (env, args, expected) => {
  expect(dependentVariables(env, args)).toEqual(expected)
})

import { expect, test } from 'vitest'
import { isUpload } from '../../../src/node/http/request-class.ts'

test.each([
  ['PUT', '/repository/releases/com/acme/app/1.0/app-1.0.jar', true],
  ['PUT', '/artifactory/releases/com/acme/app/1.0/app-1.0.jar', true],
  ['GET', '/repository/releases/com/acme/app/1.0/app-1.0.jar', false],
  ['PUT', '/api/v1/self/20001/traffic', false],
  ['PUT', '/api/v1/self/20001/metrics', false],
])('%s %s is an upload, which keeps a node from being idle: %s', (method, path, expected) => {
  expect(isUpload(method, path)).toBe(expected)
})

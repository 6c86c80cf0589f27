import { expect, test } from 'vitest'
import { routedTarget, withoutPrefix } from '../../../src/node/http/path-prefix.ts'

test.each([
  ['/maven/repository/releases/a.jar', '/repository/releases/a.jar'],
  ['/maven/', '/'],
  ['/maven', '/'],
  ['/maven?x', '/?x'],
  ['/maven//x', '//x'],
  ['/maven/maven/x', '/maven/x'],
  ['/mavenx/y', '/mavenx/y'],
  ['/health/ready', '/health/ready'],
  ['/%6daven/x', '/%6daven/x'],
])('%s is %s', (target, expected) => {
  expect(withoutPrefix(target, '/maven')).toBe(expected)
  expect(withoutPrefix(target, '')).toBe(target)
})

test.each([
  ['//repository/releases/a//b.jar', '', '/repository/releases/a//b.jar'],
  ['///api/v1/status?a=//b', '', '/api/v1/status?a=//b'],
  ['http://a//repository/', '', 'http://a/repository/'],
  ['http://a/repository//b', '', 'http://a/repository//b'],
  ['//maven//repository/', '/maven', '/repository/'],
])('%s below the prefix %j is routed as %s', (target, prefix, expected) => {
  expect(routedTarget(target, prefix)).toBe(expected)
})

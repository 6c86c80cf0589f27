import { expect, test } from 'vitest'
import { showUpstreamUrl, withoutUpstreamPath } from '../../src/base/upstream-url.ts'

test.each([
  ['https://vendor.test/k7Qm2xVb/maven', 'https://vendor.test/...'],
  ['HTTP://[::1]:8081/a@b', 'HTTP://[::1]:8081/...'],
  ['https://me:secret@vendor.test', 'https://vendor.test'],
  ['https://portal.test/m2/', 'https://portal.test/m2/'],
  ['https://vendor.test/maven2/k7', 'https://vendor.test/...'],
  ['https://vendor.test?key=k7Qm2xVb', 'https://vendor.test/...'],
])('%s is shown as %s to all but administrators', (url, shown) => {
  expect(showUpstreamUrl(url)).toBe(shown)
  expect(showUpstreamUrl(url, { may: () => false })).toBe(shown)
  expect(showUpstreamUrl(url, { may: () => true })).toBe(url)
})

test.each([
  ['/k7/maven', 'Cannot GET /k7/maven/a.jar', 'Cannot GET /.../a.jar'],
  ['/k7Qm2xVb/maven', 'The key K7QM2XVB has expired', 'The key ... has expired'],
  ['/k7Qm%2B2xVb/m', 'No k7Qm+2xVb, nor k7Qm%2b2xVb', 'No ..., nor ...'],
  ['/repository/libs', 'The repository blocks libs', 'The repository blocks libs'],
  ['', 'See https://help.test/blocked', 'See https://help.test/blocked'],
])('the message of an upstream at "%s" does not repeat its path', (path, message, shown) => {
  expect(withoutUpstreamPath(message, `https://vendor.test${path}`)).toBe(shown)
})

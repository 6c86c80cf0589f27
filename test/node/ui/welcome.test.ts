import { expect, test } from 'vitest'
import { Authenticator } from '../../../src/node/access/authenticator.ts'
import { welcome } from '../../../src/node/ui/welcome.ts'

test('shows what to paste without a token where none is needed', () => {
  const anonymous = new Authenticator('all').anonymous({})
  const text = welcome({
    baseUrl: 'http://127.0.0.1:8080',
    anonymous,
  })
  expect(text).toContain('<url>http://127.0.0.1:8080/repository/releases</url>')
  expect(text).not.toMatch(/token|external/i)
})

test('lets builds find plugins too, for which Maven has a list of its own', () => {
  const anonymous = new Authenticator('all').anonymous({})
  const text = welcome({
    baseUrl: 'http://127.0.0.1:8080',
    anonymous,
  })
  expect(text).toMatch(/<pluginRepository>\s*<id>aether<\/id>\s*<url>[^<]*\/repository\/public</)
})

test.each([
  ['http://localhost:8080', false],
  ['http://127.0.0.1:8080', false],
  ['http://127.0.0.2:8080', true],
  ['http://[::1]:8080', true],
  ['https://repo.example', false],
])('has the mirror without which Maven blocks %s: %s', (baseUrl, isNeeded) => {
  const anonymous = new Authenticator('all').anonymous({})
  const text = welcome({ baseUrl, anonymous })
  expect(text.includes('<blocked>false<')).toBe(isNeeded)
})

test.each([
  ['read', 1],
  ['none', 2],
] as const)(
  'gives credentials to each tool that needs them when others may: %s',
  (access, gradle) => {
    const anonymous = new Authenticator(access).anonymous({})
    const text = welcome({
      baseUrl: 'http://10.0.0.1:8080',
      anonymous,
    })
    expect(text).toMatch(/<id>aether<\/id>\n.*\n +<password>\$\{env\.AETHER_TOKEN\}</)
    // Maven would not ask it otherwise.
    expect(text).toMatch(/<mirrorOf>aether<.*\n.*10\.0\.0\.1.*\n *<blocked>false</)
    expect(text.match(/System\.getenv\("AETHER_TOKEN"\)/g)).toHaveLength(gradle)
    expect(text).toContain('curl -u "token:$AETHER_TOKEN" -T my-app.jar')
    // Elsewhere npx would look for a package of that name.
    expect(text).not.toContain('npx')
  },
)

test.each([
  ['https://repo.example', 'external:*'],
  ['http://repo.example', 'external:*'],
  ['http://localhost:8080', 'external:*,aether'],
])('with a proxy of Central, %s is the mirror of %s, and Gradle gets a script', (baseUrl, of) => {
  const anonymous = new Authenticator('all').anonymous({})
  const proxies = { hasCentral: true, urls: ['https://upstream.example/"$x'] }
  const text = welcome({ baseUrl, anonymous, proxies })
  expect(text).toContain(`<mirrorOf>${of}</mirrorOf>`)
  expect(text).toContain('def all = true')
  expect(text).toContain('"https://upstream.example/%22%24x"]')
})

import { afterAll, describe, expect, test } from 'vitest'
import type { Route } from '../../src/slice/route-table/index.ts'
import { ask, Place } from './place.ts'

const place = new Place()
afterAll(() => place.end())

/** Answers with what it got, and with the header that `X-Answer: <name> <value>` asks for. */
const program = await place.program(({ url, headers }, response) => {
  const [name, value = ''] = String(headers['x-answer'] ?? '').split(/ (.*)/s)
  if (name) response.setHeader(name, value)
  response.end(JSON.stringify({ url, ...headers }))
})

const ROUTES: readonly (Partial<Route> & { path: string })[] = [
  { path: '/shop/*' },
  { path: '/shop/admin/*', slice: 'admin' },
  { path: '/about' },
  { path: '/zipkin/*', keepsPrefix: true },
  { path: '/raw/*', skipsRewrite: true },
  { path: '/auth/*', blueprint: 'auth' },
  { path: '/*', blueprint: 'site' },
  { path: '/api/*', blueprint: 'site' },
]

async function routerTo(target: Route['targets'][0]): Promise<number> {
  const { router, port } = await place.router()
  const routes = ROUTES.map((it) => ({ blueprint: 'shop', slice: 'web', targets: [target], ...it }))
  router.use({ version: '2', hop: 'secret', routes })
  return port
}

const near = await routerTo({ instance: 'web.1', port: program, isLeaving: false })
const far = await routerTo({ instance: 'web.1', router: `http://127.0.0.1:${near}` })

const PROXY = {
  'X-Forwarded-For': '198.51.100.1, 203.0.113.9',
  'X-Forwarded-Proto': 'https',
  'X-Forwarded-Host': 'www.test',
  'X-Forwarded-Prefix': '/edge',
}

describe.each([
  ['on this node', near],
  ['on another node', far],
])('a program %s', (_, port) => {
  const seen = async (path: string, headers = {}) =>
    JSON.parse((await ask(port, path, headers)).body)

  /** What becomes of a header that the program answers with. */
  async function rewritten(path: string, name: string, value: string, more = {}) {
    const headers = { Host: 'shop.test:8000', 'X-Answer': `${name} ${value}`, ...more }
    return String((await ask(port, path, headers)).headers[name])
  }

  test.each([
    ['/shop/thumb/https://a.test//b.png?c=//', '/thumb/https://a.test//b.png?c=//', '/shop'],
    ['/shop//a//', '//a//', '/shop'],
    ['//shop/a', '/a', '/shop'],
    ['/shop//admin//users', '//users', '/shop/admin'],
    ['/zipkin/a//b', '/zipkin/a//b', undefined],
    ['/zipkin', '/zipkin', undefined],
  ])('gets %s as %s', async (path, url, prefix) => {
    const got = await seen(path)
    expect([got.url, got['x-forwarded-prefix']]).toEqual([url, prefix])
  })

  test('learns the true client behind a proxy, and nothing that the client has made up', async () => {
    const names = ['X-Forwarded-Ssl', 'X-Forwarded-Scheme', 'Front-End-Https', 'X-Client-IP']
    names.push('True-Client-IP', 'X-Script-Name', 'Forwarded', 'X-Real-IP', 'X_Forwarded_Proto')
    const forged = Object.fromEntries(names.map((name) => [name, 'forged']))
    const got = await seen('/shop/', { ...PROXY, ...forged })
    expect(got).toMatchObject({
      'x-forwarded-for': '203.0.113.9, 127.0.0.1',
      'x-real-ip': '203.0.113.9',
      'x-forwarded-proto': 'https',
      'x-forwarded-host': 'www.test',
      'x-forwarded-port': '443',
      'x-forwarded-prefix': '/edge/shop',
    })
    expect(Object.values(got)).not.toContain('forged')
    expect(await seen('/zipkin/', PROXY)).toMatchObject({ 'x-forwarded-prefix': '/edge' })
  })

  test.each([
    ['/login?next=/a#b', '/shop/login?next=/a#b'],
    ['/', '/shop/'],
    ['/shopping', '/shop/shopping'],
    ['http://shop.test:8000/login', 'http://shop.test:8000/shop/login'],
    ['HTTP://Shop.Test:8000?a', 'http://shop.test:8000/shop/?a'],
    ['//shop.test:8000/login', 'http://shop.test:8000/shop/login'],
    ['https://shop.test:8000/login', 'https://shop.test:8000/shop/login'],
    [`http://localhost:${program}/login`, 'http://shop.test:8000/shop/login'],
  ])('redirects to %s, which becomes %s', async (given, expected) => {
    expect(await rewritten('/shop/a', 'location', given)).toBe(expected)
  })

  test.each([
    ['it has the prefix', ['/shop/login', '/shop', '/shop?a', '/shop;jsessionid=1']],
    ['it is relative', ['login', '../login', '?page=2', '#top']],
    ['another route takes it', ['/auth/login', 'http://shop.test:8000/auth/', '/about']],
    ['it leads to another server', ['http://a.test/', '//a.test/', 'http://shop.test:9000/']],
    ['it is not HTTP', ['app:/done', 'ftp://shop.test:8000/a', 'mailto:a@shop.test']],
  ])('keeps a redirect when %s', async (_, urls) => {
    for (const url of urls) expect(await rewritten('/shop/a', 'location', url)).toBe(url)
  })

  test.each([
    ['/shop/a', '/login', '/edge/shop/login'],
    ['/shop/a', '/shop/login', '/edge/shop/login'],
    ['/shop/a', '/edge/shop/login', '/edge/shop/login'],
    ['/shop/a', '/auth/login', '/edge/auth/login'],
    ['/shop/a', 'http://shop.test:8000/login', 'https://www.test/edge/shop/login'],
    ['/shop/a', 'http://www.test:443/login', 'https://www.test/edge/shop/login'],
    ['/zipkin/', '/zipkin/a', '/edge/zipkin/a'],
    ['/shop', './login', '/edge/shop/login'],
  ])('behind a proxy answers %s with %s, which becomes %s', async (path, given, expected) => {
    expect(await rewritten(path, 'location', given, PROXY)).toBe(expected)
  })

  test.each([
    ['content-location', '/a.json', '/shop/a.json'],
    ['refresh', '5; URL=/login', '5; URL=/shop/login'],
    ['refresh', "0;url='/login'", "0;url='/shop/login'"],
    ['refresh', '30', '30'],
    ['link', '</a>; title="</b>", <//a.test/c>', '</shop/a>; title="</b>", <//a.test/c>'],
    ['set-cookie', 'a=1; Path=/; HttpOnly', 'a=1; Path=/shop; HttpOnly'],
    ['set-cookie', 'a=1;path = /cart/', 'a=1;path = /shop/cart/'],
    ['set-cookie', 'a=1; Path=/shop/', 'a=1; Path=/shop/'],
    ['set-cookie', 'path=/; Max-Age=0', 'path=/; Max-Age=0'],
    ['set-cookie', '__Host-a=1; Path=/; Secure', '__Host-a=1; Path=/; Secure'],
    ['x-location', '/login', '/login'],
  ])('sends %s: %s, which becomes %s', async (name, given, expected) => {
    expect(await rewritten('/shop/a', name, given)).toBe(expected)
  })

  test('keeps its cookies below its prefix, wherever it sets them', async () => {
    expect(await rewritten('/shop', 'set-cookie', 'a=1')).toBe('a=1; Path=/shop')
    expect(await rewritten('/shop/', 'set-cookie', 'a=1; Path=/', PROXY)).toBe(
      'a=1; Path=/edge/shop',
    )
  })

  test.each([
    ['its blueprint has the root too', '/api/a'],
    ['it keeps its prefix', '/zipkin/a'],
    ['rewriting is switched off', '/raw/a'],
  ])('reaches the root with cookies and redirects when %s', async (_, path) => {
    expect(await rewritten(path, 'set-cookie', 'a=1; Path=/')).toBe('a=1; Path=/')
    expect(await rewritten(path, 'location', '/')).toBe('/')
  })
})

describe('a prefix without its slash', () => {
  const BROWSER = { Accept: 'text/html,application/xhtml+xml,*/*;q=0.8' }

  test.each([
    ['/shop', {}, '/shop/'],
    ['/shop/admin?a=1', {}, '/shop/admin/?a=1'],
    ['/shop', PROXY, '/edge/shop/'],
  ])('redirects a browser at %s', async (path, more, location) => {
    const answer = await ask(near, path, { ...BROWSER, ...more })
    expect(answer).toMatchObject({ status: 302, headers: { location } })
  })

  test.each([
    ['GET', '/shop', { Accept: '*/*' }],
    ['GET', '/shop', {}],
    ['GET', '/shop', { Accept: 'text/html, image/gif, image/jpeg, *; q=.2, */*; q=.2' }],
    ['POST', '/shop', BROWSER],
    ['GET', '/zipkin', BROWSER],
    ['GET', '/about', BROWSER],
    ['GET', '/', BROWSER],
  ])('passes on %s %s with %j', async (method, path, headers) => {
    expect((await ask(near, path, headers, method)).status).toBe(200)
  })
})

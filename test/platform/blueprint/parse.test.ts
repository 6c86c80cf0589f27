import { expect, test } from 'vitest'
import { type Blueprint, parseBlueprint } from '../../../src/platform/blueprint/index.ts'

const SHOP = `# A shop.
[blueprint]
name = "shop"
requires = ["http-routing", "caching@^1.2"]

[slices]
"com.acme:web:1.4.0" = { instances = 2, memory = "1.5 GB", start_timeout = "90s", env = { PORT_2 = 80, DB = "secret:db" } }
"com.acme:job:1.0" = 1

[routing]
"/shop/*" = "web"
"post:/api/jobs" = "job"
`

function read(text: string | Buffer) {
  const parsed = parseBlueprint(Buffer.from(text as string))
  return parsed.ok ? parsed.value.blueprint : parsed.error
}

test('a blueprint is read with what it leaves out', () => {
  expect(read(SHOP)).toEqual({
    name: 'shop',
    requires: [{ service: 'http-routing' }, { service: 'caching', range: '^1.2' }],
    slices: [
      {
        name: 'web',
        artifact: 'com.acme:web:1.4.0',
        instances: 2,
        memoryBytes: 1.5 * 1_024 ** 3,
        startTimeoutMs: 90_000,
        env: { PORT_2: '80', DB: 'secret:db' },
        args: [],
        config: {},
        isSingleton: false,
        hasData: false,
      },
      expect.objectContaining({ name: 'job', instances: 1, memoryBytes: 512 * 1_024 ** 2 }),
    ],
    routes: [
      { method: undefined, path: '/shop/*', slice: 'web' },
      { method: 'POST', path: '/api/jobs', slice: 'job' },
    ],
  })
})

test.each([
  ['UTF-16', Buffer.from(`\ufeff${SHOP}`, 'utf16le')],
  ['a byte order mark', Buffer.from(`\ufeff${SHOP}`)],
  ['the line ends of Windows', Buffer.from(SHOP.replaceAll('\n', '\r\n'))],
])('a file with %s is the same blueprint', (_, file) => {
  expect(read(file)).toEqual(read(SHOP))
})

test.each([
  [
    'name = "shop"',
    'name = "Shop!"',
    3,
    /blueprint\.name: must have at most 40 lowercase letters.*"Shop!"/,
  ],
  ['requires = [', 'requires = ["a b", ', 4, /"a b" is not a valid service/],
  [
    'instances = 2',
    'instances = 2000',
    7,
    /instances: must be a whole number from 0 to 100, not 2000/,
  ],
  ['memory =', 'memmory =', 7, /unknown key memmory.*did you mean memory/],
  ['"1.5 GB"', '"lots"', 7, /memory: must be an amount of memory such as "512MB", not "lots"/],
  ['"90s"', '"soon"', 7, /start_timeout: must be a duration such as "30s", not "soon"/],
  ['com.acme:job:1.0', 'com.acme:job', 8, /"com.acme:job" is not "groupId:artifactId:version"/],
  [
    'com.acme:job:1.0',
    'com.acme:web:2.0',
    8,
    /com.acme:web:1.4.0 is also named web: rename one of the slices/,
  ],
  ['= "web"', '= "wep"', 11, /no slice "wep"; available: web, job/],
  ['post:', 'send:', 12, /"send" is not a method/],
  ['/api/jobs', '/api/*/jobs', 12, /is not a valid path/],
  ['"post:/api/jobs"', '"POST /api/jobs"', 12, /has a space: write "POST:\/api\/jobs"/],
  ['/api/jobs', '/api/\\u0001', 12, /is not a valid path/],
])('with %j as %j it tells the line and what would do', (from, to, line, detail) => {
  const faults = read(SHOP.replace(from, to))
  expect(faults).toContainEqual({ line, detail: expect.stringMatching(detail) })
})

const ORDERS = `[blueprint]
name = "order-system"

[slices]
"org.example:place-order:1.0.0" = 3
"org.example:get-order-status:1.0.0" = 2

[routing]
"POST:/api/orders" = "place-order:placeOrder(body)"
"GET:/api/orders/{orderId}" = "get-order-status:getOrderStatus(orderId)"
"PUT:/api/orders/{id}/note" = "place-order:note(id, lang, body)"
"/api/ping" = "place-order:ping()"
`

test('a route can take all paths', () => {
  const all = SHOP.replace('/shop/*', '/*')
  expect(read(all)).toMatchObject({ routes: [{ path: '/*' }, { path: '/api/jobs' }] })
})

test('a route can lead to a method, with what it gets', () => {
  expect(read(ORDERS)).toMatchObject({
    routes: [
      {
        method: 'POST',
        path: '/api/orders',
        slice: 'place-order',
        call: { method: 'placeOrder', parameters: ['body'] },
      },
      {
        method: 'GET',
        path: '/api/orders/{orderId}',
        slice: 'get-order-status',
        call: { method: 'getOrderStatus', parameters: ['orderId'] },
      },
      { call: { method: 'note', parameters: ['id', 'lang', 'body'] } },
      { method: undefined, call: { method: 'ping', parameters: [] } },
    ],
  })
})

test.each([
  ['=>', (line: string) => line.replaceAll('"', '').replace('=', '=>')],
  ['=', (line: string) => line.replaceAll('"', '')],
  ['=> in quotes', (line: string) => line.replace(' = ', ' => ')],
  ['=> and a comment', (line: string) => `  ${line.replaceAll('"', '').replace('=', '=>')} # so`],
])('routes written with %s are the same', (_, written) => {
  const text = ORDERS.replaceAll(/^"\S*\/api.*$/gm, written)
  expect(text).not.toBe(ORDERS)
  expect(read(text)).toEqual(read(ORDERS))
  expect(read(text.replace('name = "order-system"', 'name = order-system'))).toEqual([
    { line: 2, detail: expect.stringContaining('put text in quotes') },
  ])
})

test('a route can be for one host', () => {
  const hosted = (host: string) =>
    read(ORDERS.replace('"/api/ping"', `"GET:${host}/ping"`).replace('ping()', 'ping( )'))
  const hosts = ['Shop.Example.', '*.shop.example', 'bücher.example', 'localhost']
  expect(hosts.map((host) => (hosted(host) as Blueprint).routes?.[3]?.host)).toEqual([
    'shop.example',
    '*.shop.example',
    'xn--bcher-kva.example',
    'localhost',
  ])
  for (const host of ['shop.example:80', 'a.*.example', '*', '-a', 'a..b', 'a@b']) {
    expect(hosted(host)).toEqual([
      { line: 12, detail: expect.stringMatching(/is not a valid host: write "shop.example"/) },
    ])
  }
  const plain = ORDERS.replace('"/api/ping" =', '*.shop.example/ping =>')
  expect(read(plain)).toMatchObject({ routes: { 3: { host: '*.shop.example', path: '/ping' } } })
})

test.each([
  ['"place-order:placeOrder(', '"place-odrer:placeOrder(', 9, /no slice "place-odrer"/],
  [
    'placeOrder(body)',
    'placeOrder',
    9,
    /not a valid method call: write "place-order:method\(body\)"/,
  ],
  ['placeOrder(body)', 'placeOrder(body', 9, /not a valid method call/],
  ['placeOrder(body)', 'placeOrder(body, body)', 9, /has the parameter body twice/],
  ['placeOrder(body)', 'placeOrder(the body)', 9, /"the body" is not a valid name/],
  ['placeOrder(body)', 'placeOrder(body,)', 9, /"" is not a valid name/],
  [
    'Status(orderId)',
    'Status(id)',
    10,
    /contains \{orderId\}, but the method getOrderStatus\(id\) has no parameter/,
  ],
  ['Status(orderId)', 'Status(orderId, body)', 10, /a GET request has no body/],
  ['{orderId}"', '{orderId}.json"', 10, /not a valid path: write "\/orders\/\{id\}"/],
  ['{orderId}"', '{}"', 10, /not a valid path/],
  ['{orderId}"', '{body}"', 10, /rename the path parameter \{body\} in/],
  ['{orderId}"', '{orderId}/*"', 10, /has both \{\} and \*: write "\/api\/orders\/\*"/],
  ['/api/ping', '/api/*', 12, /cannot use the wildcard path/],
  [
    '"/api/ping" = "place-order:ping()',
    '"get:/api/orders/{a}" = "place-order:ping(a)',
    12,
    /GET:\/api\/orders\/\{orderId\}" matches the same/,
  ],
])('with %j as %j a route is refused', (from, to, line, detail) => {
  expect(read(ORDERS.replace(from, to))).toContainEqual({
    line,
    detail: expect.stringMatching(detail),
  })
})

test('a fault beside routes without quotes is told as it is', () => {
  const text = `${SHOP}/jobs => job\n"/mail" = "job:mail"\n`
  expect(read(Buffer.from(`\ufeff${text}`, 'utf16le'))).toEqual(read(text))
  expect(read(text)).toEqual([
    { line: 14, detail: expect.stringContaining('"job:mail" is not a valid method call') },
  ])
})

test('all faults are told at once', () => {
  const text = SHOP.replace('"1.5 GB"', '"lots"').replace('= 1\n', '= -1\n')
  expect(read(text)).toHaveLength(2)
})

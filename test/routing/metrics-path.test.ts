import { afterEach, expect, test } from 'vitest'
import { ask, Place } from './place.ts'

const place = new Place()
afterEach(() => place.end())

/** Returns the paths for which a request reaches a program with these metrics. */
async function published(metrics: string, paths: readonly string[], options = {}) {
  const programPort = await place.program((_request, response) => response.end())
  const { router, port } = await place.router()
  const targets = [{ instance: 'i', port: programPort, isLeaving: false }]
  const route = { path: '/shop/*', blueprint: 'shop', slice: 'shop', targets, ...options }
  router.use({ version: '2', hop: 'secret', routes: [{ ...route, metricsPaths: [metrics] }] })
  const statuses = await Promise.all(paths.map(async (path) => (await ask(port, path)).status))
  expect(statuses.filter((status) => status !== 200 && status !== 404)).toEqual([])
  return paths.filter((_path, index) => statuses[index] === 200)
}

test('no spelling of the metrics path is published', async () => {
  const paths = [
    '/shop/actuator/prometheus',
    '/shop/actuator/prometheus?name=x',
    '/shop/actuator/prometheus/',
    '/shop/actuator/prometheus/jvm',
    '/shop/actuator/prometheus.json',
    '/shop/actuator/prometheus%20',
    '/shop/actuator/prometheus%00',
    '/shop/Actuator/PROMETHEUS',
    '/shop/actuator/prometheu%C5%BF',
    '/shop/%61ctuator/%70rometheus',
    '/shop/%61ctuator/prometheus/%zz%ff',
    '/shop/actuator%2fprometheus',
    '/shop/actuator%5Cprometheus',
    '//shop//actuator///prometheus',
    '/shop//host/actuator/prometheus',
    '/shop/x/../actuator/./prometheus',
    '/shop/x/%2e%2E/actuator/prometheus',
    '/shop/x%2F..%2Factuator/prometheus',
    '/shop/x;%2F..%2Factuator/prometheus',
    '/shop/actuator/prometheus/%2F..%2Fx',
    '/shop/actuator;a=b%2Fc/prometheus;jsessionid=1',
    '/shop/;a/actuator/prometheus',
    'http://shop.example/shop/actuator/prometheus',
  ]
  expect(await published('/actuator/prometheus', paths)).toEqual([])
})

test('paths that only resemble the metrics path are published', async () => {
  const paths = ['/', '/metrics-help', '/api/metrics', '/metric', '/x?/metrics', '/100%']
  const requested = paths.map((path) => `/shop${path}`)
  expect(await published('/metrics', requested)).toEqual(requested)
})

test('the path is compared as the program receives it', async () => {
  const paths = ['/shop/metrics', '/shop/shop/metrics']
  expect(await published('/shop/metrics', paths)).toEqual(['/shop/metrics'])
  expect(await published('/shop/metrics', paths, { keepsPrefix: true })).toEqual([paths[1]])
})

test.each([
  ['/Stats/?format=prometheus', '/shop/stats'],
  ['/', '/shop/'],
])('metrics at %s hide %s, and not the whole application', async (metrics, hidden) => {
  expect(await published(metrics, [hidden, '/shop/cart'])).toEqual(['/shop/cart'])
})

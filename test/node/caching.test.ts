import { expect, test } from 'vitest'
import { cachingOf } from '../../src/node/caching.ts'

test.each([
  ['127.0.0.1', ['127.0.0.1']],
  ['localhost', ['127.0.0.1']],
  ['127.0.0.2', ['127.0.0.1', '127.0.0.2']],
  ['0.0.0.0', ['0.0.0.0']],
])('the caches of a node whose peers dial %s listen on %j', (host, hosts) => {
  const cluster = { listen: `${host}:8090`, address: `${host}:8090` }
  const config = { host: '127.0.0.1', hosts: [], caching: {}, cluster }
  expect(cachingOf(config, 'http://127.0.0.1:8080')).toMatchObject({ hosts })
})

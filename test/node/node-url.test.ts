import { expect, test } from 'vitest'
import { readConfig } from '../../src/node/config/config.ts'
import { urlOf } from '../../src/node/node-url.ts'

test.each([
  ['Build-01', {}, 'http://build-01:8080'],
  ['7c788a5d247a', {}, 'http://127.0.0.1:8080'],
  ['7c788a5d247a', { AETHER_HOSTS: 'repo.example' }, 'http://repo.example:8080'],
])('on the machine %s with %j, a node on all addresses prints %s', (machine, env, url) => {
  expect(urlOf(readConfig({ host: '0.0.0.0' }, env).value, 8080, machine)).toBe(url)
})

import { once } from 'node:events'
import { request } from 'node:http'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { createRedirectServer } from '../../../src/node/http/https-redirect.ts'

const server = createRedirectServer('https://repo.test:8443/maven', ['nexus.test'])

beforeAll(() => once(server.listen(0, '127.0.0.1'), 'listening'))
afterAll(() => void server.close())

async function send(options) {
  const sent = request({ host: '127.0.0.1', port: server.address().port, ...options })
  return (await once(sent.end(), 'response'))[0].resume()
}

test.each([
  ['repo.test', '/', 'https://repo.test:8443/maven'],
  ['Nexus.test:80', '/repository/a?b', 'https://nexus.test:8443/repository/a?b'],
  ['other.test', '//other.test/a', 'https://repo.test:8443//other.test/a'],
  ['other.test', 'http://other.test/a', 'https://repo.test:8443/maven'],
])('a browser at %s%s is sent to %s', async (host, path, location) => {
  expect(await send({ path, headers: { host } })).toMatchObject({
    statusCode: 308,
    headers: { location },
  })
})

test.each([{ method: 'PUT' }, { auth: 'ci:secret' }])('a build with %j fails', async (options) => {
  expect(await send(options)).toMatchObject({
    statusCode: 403,
    statusMessage: 'Use https://repo.test:8443',
  })
})

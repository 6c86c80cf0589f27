import { expect, test } from 'vitest'
import { aether, problem, startServer } from '../../fixture.ts'

test('route test has a line for the route and one for the instances', async () => {
  const route = {
    ...{ blueprint: 'shop', slice: 'web', path: '/shop/*', source: 'blueprint' },
    instances: ['shop.web.1', 'shop.web.2'],
  }
  const server = await startServer((_, response) => {
    response.end(JSON.stringify({ method: 'GET', path: '/shop/a', route, others: [] }))
    return true
  })
  const tested = await aether(['route', 'test', 'GET', '/shop/a', '--server', server.url])
  expect(tested.stdout).toBe(
    'GET /shop/a goes to shop/web via /shop/*, [routing]\nserved by shop.web.1, shop.web.2\n',
  )
})

test('a token that may not do something is not told to try another repository', async () => {
  const server = await startServer((_, response) =>
    problem(response, 403, 'Forbidden', "The token 'ci' is not allowed to make this request."),
  )
  const listed = await aether(['route', 'list', '--server', server.url])
  expect(listed.stderr).toMatch(/\n {2}Use a token with the required permission\.\n$/)
})

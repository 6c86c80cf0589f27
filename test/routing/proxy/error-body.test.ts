import { afterAll, expect, test } from 'vitest'
import { ask, Place } from '../place.ts'

const place = new Place()
afterAll(() => place.end())

const BROWSER = 'text/html,application/xhtml+xml,application/xml;q=0.9,*/*;q=0.8'
const { port } = await place.router()

test.each([
  [503, 'GET', '/shop/a', {}],
  [503, 'POST', '/shop/a', {}],
  [404, 'GET', '/<script>', { 'x-request-id': '<script>' }],
  [431, 'GET', '/shop/a', { cookie: 'a'.repeat(17_000) }],
])('a browser gets a %i page for %s %s', async (status, method, path, headers) => {
  const page = await ask(port, path, { accept: BROWSER, ...headers }, method)
  expect(page).toMatchObject({ status, headers: { 'content-type': 'text/html; charset=utf-8' } })
  expect(page.body).toContain(page.headers['x-request-id'])
  expect(page.body).not.toMatch(/aether|shop|web|script/i)
})

test.each(['*/*', 'application/json', 'text/html, image/gif, image/jpeg, *; q=.2, */*; q=.2'])(
  'a client that accepts %s gets the details as JSON',
  async (accept) => {
    const { body, headers } = await ask(port, '/shop/a', { accept })
    expect(JSON.parse(body).detail).toContain('aether blueprint status shop')
    expect(headers.vary).toBe('Accept')
  },
)

test("a browser gets a program's own error unchanged", async () => {
  const router = await place.router(await place.program((_, to) => to.writeHead(404).end('mine')))
  expect((await ask(router.port, '/shop/a', { accept: BROWSER })).body).toBe('mine')
})

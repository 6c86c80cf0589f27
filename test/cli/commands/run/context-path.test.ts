import { afterAll, expect, test } from 'vitest'
import {
  configuredContextPath,
  detectContextPath,
} from '../../../../src/cli/commands/run/context-path.ts'
import { Place } from '../../../routing/place.ts'
import { freePort } from '../../../support/fixture/port.ts'

const place = new Place()
afterAll(() => place.end())

test.each([
  ['SERVER_SERVLET_CONTEXT_PATH=/shop', '/shop'],
  ['--server.servlet.context-path=/a/b/', '/a/b'],
  ['-Dquarkus.http.root-path=/shop', '/shop'],
  ['SERVER_SERVLET_CONTEXT_PATH=/', undefined],
  ['--management.endpoints.web.base-path=/manage', undefined],
])('%s sets the context path %s', (setting, path) => {
  expect(configuredContextPath(['A=/a', setting, '--debug'])).toBe(path)
})

const page = (link: string) => `<link href="${link}">`

/** By path: a page, JSON, or where it redirects to. `*` is for all other paths. */
test.each<[string, Record<string, string>, string | undefined]>([
  ['redirects to its context path', { '/': '/shop/', '/shop/': page('/shop/a') }, '/shop'],
  ['redirects everything there', { '*': '/shop/', '/shop/': page('a') }, '/shop'],
  ['has nothing outside of it', { '/shop/': '/shop/ui', '/shop/ui': page('a') }, '/shop'],
  ['has another name than it', { '/': '/zipkin/', '/zipkin/': page('/zipkin/a') }, '/zipkin'],
  ['has a page at its root', { '/': page('a'), '/shop/': page('a') }, undefined],
  ['redirects to a page that works', { '/': '/ui/', '/ui/': page('a.css') }, undefined],
  ['redirects to another server', { '/': `http://127.0.0.1:${await freePort()}/` }, undefined],
  ['has a resource of its own name', { '/shop/': '{}' }, undefined],
  ['answers all but its root', { '/': '', '*': page('a') }, undefined],
  ['has no page at all', {}, undefined],
])('a program that %s is recognised', async (_, paths, expected) => {
  const program = await place.program(({ url = '' }, response) => {
    const answer = paths[url] ?? paths['*']
    const type = answer === '{}' ? 'application/json' : 'text/html'
    if (!answer) response.writeHead(404).end()
    else if (/^[<{]/.test(answer)) response.writeHead(200, { 'Content-Type': type }).end(answer)
    else response.writeHead(302, { Location: answer }).end()
  })
  const { port } = await place.router(program)
  expect(await detectContextPath(`http://127.0.0.1:${port}/shop/`)).toBe(expected)
})

test('a router that cannot be reached shows no context path', async () => {
  expect(await detectContextPath(`http://127.0.0.1:${await freePort()}/shop/`)).toBeUndefined()
})

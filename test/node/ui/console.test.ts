/** How the node serves the console. What the pages do is tested in `test/console`. */
import { readdirSync, statSync } from 'node:fs'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { type Server, startServer } from '../../support/fixture/server.ts'

const HTML = { Accept: 'text/html,application/xhtml+xml,*/*;q=0.8' }
/** Nobody who comes through a proxy may read without a token. */
const ELSEWHERE = { 'X-Forwarded-For': '192.0.2.1' }

let server: Server

beforeAll(async () => {
  server = await startServer()
})

afterAll(() => server.stop())

async function ask(path: string, headers: Record<string, string> = {}, method = 'GET') {
  const answer = await fetch(new URL(path, server.url), { method, headers, redirect: 'manual' })
  return { status: answer.status, headers: answer.headers, text: await answer.text() }
}

async function assetsOf(path: string): Promise<string[]> {
  const links = (await ask(path)).text.matchAll(/(?:src|href)="(?!data:)(.*?)"/g)
  return [...links].map(([, link]) => new URL(link, server.url + path).pathname)
}

test('the start page is text for everyone but browsers', async () => {
  const { headers, text } = await ask('/', { Accept: '*/*' })
  expect(headers.get('Content-Type')).toMatch(/^text\/plain/)
  expect(text).toMatch(/^Aether is up at http/)
})

test.each([
  ['/', {}, './console/'],
  ['/console', {}, './console/'],
  ['/search?q=a%20b', {}, './console/search?q=a%20b'],
  ['/sign-in', {}, './console/sign-in'],
  ['/', { 'X-Forwarded-Prefix': '/maven' }, '/maven/console/'],
  ['/', { 'X-Forwarded-Prefix': '//other.test' }, './console/'],
])('sends a browser from %s with %o to %s', async (path, headers, target) => {
  const answer = await ask(path, { ...HTML, ...headers })
  expect([answer.status, answer.headers.get('Location')]).toEqual([302, target])
})

test('serves any page without a token, under a strict policy', async () => {
  const { status, headers } = await ask('/console/artifacts/com.acme/app', ELSEWHERE)
  expect(status).toBe(200)
  expect(headers.get('Content-Security-Policy')).toMatch(/^default-src 'none'; script-src 'self';/)
  expect(headers.get('Content-Security-Policy')).not.toMatch(/unsafe|\*|http/)
  expect(await assetsOf('/console/artifacts/com.acme/app/')).toEqual(await assetsOf('/console/'))
})

test('serves assets for good, compressed for those who take it', async () => {
  for (const path of await assetsOf('/console/')) {
    const packed = await ask(path, ELSEWHERE)
    expect(packed.headers.get('Content-Encoding')).toBe('gzip')
    expect(packed.headers.get('Cache-Control')).toContain('immutable')
    const smaller = await ask(path, { 'Accept-Encoding': 'gzip, br' })
    expect(smaller.headers.get('Content-Encoding')).toBe('br')
    expect(smaller.text).toBe(packed.text)
    const plain = await ask(path, { 'Accept-Encoding': 'identity, gzip;q=0' })
    expect([plain.headers.get('Content-Encoding'), plain.text]).toEqual([null, packed.text])
  }
})

test.each(['old-ABCD.js', '..%2Fcli%2Fmain.js', 'manifest.json', `${'a'.repeat(300)}.js`])(
  'has no asset %s',
  async (name) => expect((await ask(`/console/assets/${name}`)).status).toBe(404),
)

test('takes no changes', async () => {
  expect((await ask('/console/', {}, 'POST')).status).toBe(405)
})

test('all pages but those for code are at most 175 KB in Brotli, and any first page also in gzip', () => {
  const directory = new URL('../../../dist/console/', import.meta.url)
  const sizesOf = (pattern: RegExp) =>
    readdirSync(directory)
      .filter((name) => pattern.test(name))
      .map((name) => statSync(new URL(name, directory)).size)
  const sumOf = (pattern: RegExp) => sizesOf(pattern).reduce((sum, size) => sum + size)
  expect(sizesOf(/\.br$/).length).toBeGreaterThan(5)
  expect(sumOf(/^(?!code-pages-).*\.br$/)).toBeLessThanOrEqual(175_000)
  // Only the source viewer and the comparison load this bundle, as `code.long.test.ts` checks.
  expect(sumOf(/^code-pages-.*\.br$/)).toBeLessThanOrEqual(23_000)
  // A first page loads the shared files, and the pages for developers, administrators or code.
  const firstPage = sumOf(/^(?!.*pages-).*\.gz$/) + Math.max(...sizesOf(/pages-.*\.gz$/))
  expect(firstPage).toBeLessThanOrEqual(175_000)
})

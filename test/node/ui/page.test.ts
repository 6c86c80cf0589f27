/** The start page as browsers get it. */
import { hash } from 'node:crypto'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { type Server, startServer } from '../../fixture/server.ts'

const HTML = { Accept: 'text/html,application/xhtml+xml,*/*;q=0.8' }
const ELSEWHERE = { ...HTML, 'X-Forwarded-For': '192.0.2.1' }

let server: Server

beforeAll(async () => {
  server = await startServer()
  for (const path of ['com/acme/app/1.0/app-1.0.jar', 'com/acme/app/1.10/app-1.10.jar']) {
    const put = await ask(`/repository/releases/${path}`, {}, { method: 'PUT', body: 'jar' })
    expect(put.status).toBe(201)
  }
  // Nobody listens at port 9.
  const body = JSON.stringify({ name: 'partner', url: 'http://127.0.0.1:9/<b>maven' })
  const added = await ask('/api/v1/repositories', signedIn(), { method: 'POST', body })
  expect(added.status).toBe(201)
})

afterAll(() => server.stop())

function signedIn() {
  return { ...HTML, Authorization: `Basic ${btoa(`me:${server.token}`)}` }
}

async function ask(path: string, headers: Record<string, string>, call: RequestInit = {}) {
  const answer = await fetch(server.url + path, { headers, redirect: 'manual', ...call })
  return { status: answer.status, headers: answer.headers, text: await answer.text() }
}

test('is text for everyone but browsers', async () => {
  const { headers, text } = await ask('/', { Accept: '*/*' })
  expect(headers.get('Content-Type')).toMatch(/^text\/plain/)
  expect(text).toMatch(/^Aether is up at http/)
})

test('shows what to paste and links to the listings, under a strict policy', async () => {
  const { headers, text } = await ask('/', HTML)
  const policy = headers.get('Content-Security-Policy')
  expect(policy).toMatch(/^default-src 'none'; /)
  // Otherwise browsers ignore them.
  for (const kind of ['style', 'script']) {
    const [, own = ''] = new RegExp(`<${kind}>(.*?)</${kind}>`, 's').exec(text) ?? []
    expect(policy).toContain(`${kind}-src 'sha256-${hash('sha256', own, 'base64')}'`)
  }
  expect(text).toContain(`&lt;url&gt;${server.url}/repository/public&lt;/url&gt;`)
  expect(text).toContain('<a href="repository/releases/">releases</a>')
  expect(text).toContain('http://127.0.0.1:9/&lt;b&gt;maven')
  expect((await ask('/repository/releases/', HTML)).text).toContain('com/')
})

test('shows each reader what the role may see', async () => {
  const anyone = await ask('/', HTML)
  expect(anyone.text).not.toContain('repository/infra/')
  expect(anyone.text).toContain('as an administrator to see them')
  const admin = await ask('/', signedIn())
  expect(admin.text).toContain('repository/infra/')
  expect(admin.text).toContain('aether run shop.jar')
})

test('has browsers ask for a token where one is needed', async () => {
  for (const [path, headers] of [
    ['/', ELSEWHERE],
    ['/search?q=app', ELSEWHERE],
    ['/sign-in', HTML],
  ] as const) {
    const refused = await ask(path, headers)
    expect(refused).toMatchObject({ status: 401, text: expect.stringContaining('as the password') })
    expect(refused.headers.get('WWW-Authenticate')).toMatch(/^Basic /)
    expect(refused.text).not.toContain('releases')
  }
  const entered = await ask('/sign-in', signedIn())
  expect([entered.status, entered.headers.get('Location')]).toEqual([303, './'])
})

test('finds artifacts by parts of their names', async () => {
  for (const words of ['APP', 'com.acme', 'com.acme:app', 'acme ap']) {
    const { text } = await ask(`/search?q=${encodeURIComponent(words)}`, HTML)
    expect(text).toContain('com.acme:app</h3>')
    expect(text).toContain('1.10 and 1 more')
    expect(text).toContain('href="repository/releases/com/acme/app/"')
  }
  const { text } = await ask(`/search?q=${encodeURIComponent('"><script>')}`, HTML)
  expect(text).toContain('Nothing here')
  expect(text).not.toContain('"><script>')
})

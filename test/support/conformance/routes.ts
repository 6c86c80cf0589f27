/** What routes do that a slice registers, whatever is between it and the client. `routes-slice.ts` has them. */
import { request } from 'node:http'
import { Readable } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import { expect, it } from 'vitest'

/** Sends a request with what `fetch` takes; the host of `url` is the one that the client names. */
type Send = (url: string, init?: RequestInit) => Promise<Response>

/** To the server at `address`, whatever the host in `url` is. */
export function sendTo(address: string, url: string, init?: RequestInit): Promise<Response> {
  const { method, headers, body } = new Request(url, init)
  const { host, pathname, search } = new URL(url)
  return new Promise((resolve, reject) => {
    const outgoing = request(address + pathname + search, {
      method,
      headers: { ...Object.fromEntries(headers), host },
    })
    outgoing.on('error', reject)
    outgoing.on('response', (incoming) => {
      const { statusCode: status = 0, rawHeaders } = incoming
      const pairs = rawHeaders.flatMap((name, at): [string, string][] =>
        at % 2 === 0 ? [[name, rawHeaders[at + 1] ?? '']] : [],
      )
      const hasBody = method !== 'HEAD' && status !== 204
      const answer = hasBody ? Readable.toWeb(incoming) : null
      resolve(new Response(answer as ReadableStream | null, { status, headers: pairs }))
    })
    // A server that refuses a body may close the connection before it has all of it.
    pipeline(body === null ? [] : body, outgoing).catch(() => {})
  })
}

const JSON_TYPE = { 'Content-Type': 'application/json' }

/** Without schemas, as in Java, a handler is told of the first field that does not fit. */
export function describeRoutes(send: Send, { hasSchemas = true } = {}): void {
  const get = async (path: string, init?: RequestInit) => {
    const answer = await send(`http://localhost${path}`, init)
    const text = await answer.text()
    const type = answer.headers.get('content-type') ?? ''
    return [answer.status, /json/.test(type) ? JSON.parse(text) : text]
  }
  const problem = (detail: unknown, more = {}) => expect.objectContaining({ detail, ...more })

  it('gives a handler the parts of the request that it has schemas for', async () => {
    // Nothing that clients send may take long to read.
    const odd = `odd=${' '.repeat(8_000)}x"y`
    const Cookie = `${odd}; session="%C3%BC = 1"; session=2`
    const headers = { ...JSON_TYPE, 'X-Tenant': 'a', Cookie }
    const body = JSON.stringify({ item: 'Büch' })
    const init = { method: 'POST', headers, body }
    expect(await get('/parts/7/a%2Fb%C3%BC?tag=x&tag=y%20z', init)).toEqual([
      200,
      {
        params: { id: 7, name: 'a/bü' },
        query: { page: 1, tag: ['x', 'y z'] },
        headers: { 'x-tenant': 'a' },
        cookies: { session: 'ü = 1' },
        body: { item: 'Büch', count: 1 },
      },
    ])
  })

  if (hasSchemas) {
    it('answers 400 with each field that a schema refuses', async () => {
      const init = { method: 'POST', headers: JSON_TYPE, body: '{"item":7}' }
      const [status, refusal] = await get('/parts/x/y?page=z', init)
      expect([status, refusal.status, refusal.title]).toEqual([400, 400, 'Bad Request'])
      const fields = refusal.errors.map(({ field }: { readonly field: string }) => field)
      expect(fields).toEqual([
        'params.id',
        'query.page',
        'headers.x-tenant',
        'cookies.session',
        'body.item',
      ])
      expect(refusal.detail).toMatch(/body\.item: .*string/)
    })
  }

  it('refuses a body that is no JSON or too large', async () => {
    const put = (body: string, headers = JSON_TYPE, path = '/limited') =>
      get(path, { method: 'PUT', headers, body })
    expect(await put('{"a":')).toEqual([400, problem(expect.stringContaining('not valid JSON'))])
    expect(await put('{}', { 'Content-Type': 'text/plain' })).toEqual([415, expect.anything()])
    expect(await put('"ü"')).toEqual([200, 'ü'])
    const large = JSON.stringify('x'.repeat(2_000))
    expect(await put(large)).toEqual([413, expect.anything()])
    expect(await put(large, JSON_TYPE, '/limited-stream')).toEqual([413, expect.anything()])
    const pieces = ReadableStream.from([Buffer.from('"'), Buffer.alloc(2_000, 'x')])
    const init = { method: 'PUT', headers: JSON_TYPE, body: pieces, duplex: 'half' } as const
    expect(await get('/limited', init)).toEqual([413, expect.anything()])
  })

  it('sends what a handler returns', async () => {
    expect(await get('/nothing')).toEqual([204, ''])
    expect(await get('/null')).toEqual([200, null])
    const answer = await send('http://localhost/response')
    expect([answer.status, await answer.text()]).toEqual([201, 'a;b'])
    expect(answer.headers.get('content-type')).toBe('text/csv')
    expect(answer.headers.getSetCookie()).toEqual(['a=1'])
  })

  it('tells the client of errors that are meant for it', async () => {
    expect(await get('/conflict')).toEqual([409, problem('the order was sent already')])
    expect(await get('/unknown')).toEqual([404, problem('there is no order 7')])
    expect(await get('/slow')).toEqual([504, expect.anything()])
    for (const path of ['/broken', '/relayed']) {
      const [status, refusal] = await get(path)
      expect([status, JSON.stringify(refusal)]).toEqual([
        500,
        expect.not.stringContaining('secret'),
      ])
    }
  })

  it('takes the most specific route', async () => {
    const routes = {
      '/items/new': 'new',
      '/items/first/parts': 'part of the first',
      '/items/second/parts': 'parts',
      '/gr%C3%B6%C3%9Fe': 'größe',
    }
    for (const [path, name] of Object.entries(routes)) {
      expect(await get(path)).toEqual([200, { route: name }])
    }
    expect(await get('/items/a%20b?c')).toEqual([200, { route: 'item', id: 'a b' }])
    expect(await get('/items/a/b/c')).toEqual([200, { route: 'below items', rest: 'a/b/c' }])
    expect(await get('/items')).toEqual([200, { route: 'below items', rest: '' }])
    expect(await get('/items/new', { method: 'POST' })).toEqual([200, { route: 'new, any method' }])
    const shop = await send('http://shop.example/items/new')
    expect(await shop.json()).toEqual({ route: 'new in the shop' })
  })

  it('answers HEAD as GET without a body, and 405 for other methods', async () => {
    const head = await send('http://localhost/response', { method: 'HEAD' })
    expect([head.status, head.headers.get('content-type')]).toEqual([201, 'text/csv'])
    expect(await head.text()).toBe('')
    const events = await send('http://localhost/events', { method: 'HEAD' })
    expect(events.headers.get('content-type')).toBe('text/event-stream')
    const refused = await send('http://localhost/response', { method: 'POST' })
    expect([refused.status, refused.headers.get('allow')]).toEqual([405, 'GET, HEAD'])
    expect((await get('/missing'))[0]).toBe(404)
  })

  it('streams bodies in both directions', async () => {
    const answer = await send('http://localhost/events')
    const reader = answer.body?.pipeThrough(new TextDecoderStream()).getReader()
    expect((await reader?.read())?.value).toBe('data: first\n\n')
    expect((await get('/events', { method: 'POST' }))[0]).toBe(204)
    expect((await reader?.read())?.value).toBe('data: second\n\n')
    expect((await reader?.read())?.done).toBe(true)
    const piece = Buffer.alloc(1_024 ** 2)
    const pieces = ReadableStream.from(Array.from({ length: 16 }, () => piece))
    const upload = { method: 'PUT', body: pieces, duplex: 'half' } as const
    expect(await get('/sizes', upload)).toEqual([200, { bytes: 16 * 1_024 ** 2 }])
    expect(await get('/echo', { method: 'PUT', body: 'again' })).toEqual([200, 'again'])
  })

  it('registers routes and takes them back while it runs', async () => {
    expect((await get('/late'))[0]).toBe(404)
    expect(await get('/late-route', { method: 'PUT' })).toEqual([204, ''])
    await expect.poll(() => get('/late')).toEqual([200, { route: 'late' }])
    expect(await get('/late-route', { method: 'DELETE' })).toEqual([204, ''])
    await expect.poll(async () => (await get('/late'))[0]).toBe(404)
  })
}

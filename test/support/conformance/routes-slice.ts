/** Routes of every kind, for `routes.ts`. */
import { CallError, defineSlice, HttpError, route } from 'aether/slice'
import * as z from 'zod'

const Order = z.object({ item: z.string(), count: z.int().min(1).default(1) })

const one = (text: string) => () => ({ route: text })

/** Sends two events, the second one when the client has asked for it. */
let sendSecond = () => {}
async function* events() {
  yield 'data: first\n\n'
  await new Promise<void>((resolve) => {
    sendSecond = resolve
  })
  yield 'data: second\n\n'
}

export const slice = defineSlice({
  async start({ http }) {
    const late = route.get('/late', one('late'))
    void http.register(
      route.post(
        '/parts/{id}/:name',
        {
          params: z.object({ id: z.coerce.number(), name: z.string() }),
          query: z.object({
            page: z.coerce.number().default(1),
            tag: z.array(z.string()).optional(),
          }),
          headers: z.object({ 'x-tenant': z.string() }),
          cookies: z.object({ session: z.string() }),
          body: Order,
        },
        ({ request, ...parts }) => parts,
      ),
      route.put('/limited', { body: z.unknown(), maxBody: '1KB' }, ({ body }) => body),
      route.put('/limited-stream', { maxBody: '1KB' }, ({ request }) => request.text()),
      route.put('/sizes', async ({ request }) => {
        let bytes = 0
        for await (const piece of request.body ?? []) bytes += piece.length
        return { bytes }
      }),
      route.put('/echo', ({ request }) => new Response(request.body)),
    )
    void http.register(
      route.get('/nothing', () => undefined),
      route.get('/null', () => null),
      route.get('/response', () => {
        const headers = { 'Content-Type': 'text/csv', 'Set-Cookie': 'a=1' }
        return new Response('a;b', { status: 201, headers })
      }),
      route.get('/conflict', () => {
        throw new HttpError(409, 'the order was sent already')
      }),
      route.get('/unknown', () => {
        throw new CallError('unknown', 'there is no order 7')
      }),
      route.get('/relayed', () => {
        throw new CallError('unknown', 'secret', { method: 'inventory.reserve' })
      }),
      route.get('/broken', () => {
        throw new Error('secret')
      }),
      route.get('/slow', { timeout: '100ms' }, () => new Promise(() => {})),
      route.get('/events', () => {
        const body = ReadableStream.from(events()).pipeThrough(new TextEncoderStream())
        return new Response(body, { headers: { 'Content-Type': 'text/event-stream' } })
      }),
      route.post('/events', () => sendSecond()),
    )
    void http.register(
      route.get('/items/*', ({ params }) => ({ route: 'below items', rest: params['*'] })),
      route.get('/items/new', one('new')),
      route.get('/items/{id}', ({ params }) => ({ route: 'item', id: params.id })),
      route.get('/items/{id}/parts', one('parts')),
      route.get('/items/first/{part}', one('part of the first')),
      route.all('/items/new', one('new, any method')),
      route.get('/items/new', { host: 'shop.example' }, one('new in the shop')),
      route.get('/größe', one('größe')),
    )
    void http.register(
      route.put('/late-route', () => http.register(late)),
      route.delete('/late-route', () => http.unregister(late)),
    )
  },
})

import { once } from 'node:events'
import { createServer } from 'node:http'
import { type AddressInfo, connect } from 'node:net'
import { text } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { describeRoutes, sendTo } from '../../support/conformance/routes.ts'
import { bundledSlice } from '../../support/fixture/slice.ts'
import { Instance, moduleJar, prepared } from './jars.ts'

/** What a node does with the routes of an instance: it takes the list, or says who has one of them. */
class RouteDesk {
  readonly lists: (readonly { readonly path: string }[])[] = []
  readonly #server = createServer(async (request, response) => {
    const { routes } = JSON.parse(await text(request))
    const isPlace = /^\/api\/v1\/self\/\d+\/routes$/.test(request.url ?? '')
    const isKnown = request.headers.authorization === 'Bearer token'
    if (request.method !== 'PUT' || !isPlace || !isKnown) response.writeHead(500).end()
    else if (routes.some(({ path }: { readonly path: string }) => path === '/taken')) {
      response.writeHead(409, { 'Content-Type': 'application/problem+json' })
      response.end('{"detail":"GET:/taken belongs to the slice \\"stock\\""}')
    } else {
      this.lists.push(routes)
      response.writeHead(204).end()
    }
  })

  get port(): number {
    return (this.#server.address() as AddressInfo).port
  }

  async open(port = 0): Promise<void> {
    await once(this.#server.listen(port, '127.0.0.1'), 'listening')
  }

  async close(): Promise<void> {
    const closed = once(this.#server.close(), 'close')
    this.#server.closeAllConnections()
    await closed
  }
}

const desk = new RouteDesk()
beforeAll(() => desk.open())
afterAll(() => desk.close())

async function start(source: string): Promise<Instance> {
  const platform = { url: `http://127.0.0.1:${desk.port}`, token: 'token' }
  const jar = await moduleJar(await bundledSlice(source))
  return Instance.start(await prepared(jar, { platform }))
}

describe('routes of an instance', () => {
  let instance: Instance
  let first = []
  beforeAll(async () => {
    instance = await start(`export { slice } from './test/support/conformance/routes-slice.ts'`)
    first = desk.lists.at(-1)
  })
  afterAll(() => instance.stop())

  describeRoutes((url, init) => sendTo(instance.url, url, init))

  it('log nothing of a client that leaves while it sends', async () => {
    const { port } = new URL(instance.url)
    const socket = connect(Number(port), '127.0.0.1')
    const head = 'PUT /limited HTTP/1.1\r\nHost: a\r\nContent-Type: application/json\r\n'
    socket.write(`${head}Content-Length: 9\r\n\r\n"half`)
    await sleep(200)
    socket.destroy()
    const logged = instance.output.length
    await fetch(`${instance.url}/broken`)
    await expect.poll(() => instance.output.slice(logged)).toContain('GET /broken')
    expect(instance.output).not.toContain('PUT /limited')
  })

  it('are told to the node as one list, and again with each change and after a restart', async () => {
    await expect.poll(() => desk.lists.at(-1)).toEqual(first)
    const before = desk.lists.length
    await fetch(`${instance.url}/late-route`, { method: 'PUT' })
    await expect.poll(() => desk.lists.length).toBe(before + 1)
    await fetch(`${instance.url}/late-route`, { method: 'DELETE' })
    await expect.poll(() => desk.lists.length).toBe(before + 2)
    const changes = desk.lists.slice(before)
    expect(first).toContainEqual({ method: 'PUT', path: '/limited', bodyBytesMax: 1_024 })
    expect(first).toContainEqual({ method: 'GET', path: '/slow', timeoutMs: 100 })
    expect(first).toContainEqual({ method: 'GET', path: '/items/new', host: 'shop.example' })
    expect(changes).toEqual([[...first, { method: 'GET', path: '/late' }], first])
    const { port } = desk
    await desk.close()
    await desk.open(port)
    await expect.poll(() => desk.lists.slice(before + 2)).toEqual([first])
  })
})

it('does not start a slice that wants the route of another one, and says whose it is', async () => {
  const source = `import { defineSlice, route } from 'aether/slice'
    export const slice = defineSlice({
      start: ({ http }) => { http.register(route.get('/taken', () => 1)) },
    })`
  const refusal = 'its routes were rejected: GET:/taken belongs to the slice "stock"'
  await expect(start(source)).rejects.toThrow(refusal)
})

it('serves routes beside a fetch handler, which gets all other requests', async () => {
  const source = `import { HttpError, defineSlice, route } from 'aether/slice'
    export default () => new Response('handler')
    const taken = route.get('/taken', () => 1)
    export const slice = defineSlice({
      start: ({ http }) => {
        setTimeout(() => http.register(route.get('/route', () => 'route')))
        setTimeout(() => http.register(taken).catch(({ message }) => console.log('refused:', message)))
      },
    })`
  const instance = await start(source)
  await expect.poll(async () => (await fetch(`${instance.url}/route`)).text()).toBe('"route"')
  expect(await (await fetch(`${instance.url}/route`, { method: 'POST' })).text()).toBe('handler')
  await expect.poll(() => instance.output).toContain('refused: GET:/taken belongs')
  expect(await (await fetch(`${instance.url}/taken`)).text()).toBe('handler')
  await instance.stop()
})

it('tells all routes in the end, however many changes there were and while the node was away', async () => {
  const instance = await start(`import { defineSlice, route } from 'aether/slice'
    let count = 0
    export const slice = defineSlice({
      start: ({ http }) => http.register(route.post('/more', async () => {
        await http.register(route.get('/' + ++count, () => 1))
      })),
    })`)
  const more = () => fetch(`${instance.url}/more`, { method: 'POST' })
  for (let count = 1; count <= 12; count++) await more()
  const { port } = desk
  await desk.close()
  const later = Array.from({ length: 4 }, () => sleep(300).then(more))
  await sleep(600)
  await desk.open(port)
  await Promise.all(later)
  expect(desk.lists.at(-1)).toHaveLength(17)
  expect(instance.output).not.toContain('Warning')
  await instance.stop()
})

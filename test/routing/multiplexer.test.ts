import { afterAll, beforeAll, expect, test } from 'vitest'
import { Instance, moduleJar, prepared } from '../platform/launch/jars.ts'
import { ask, Place } from './place.ts'

const place = new Place()
let instance: Instance
let port = 0

/** A slice that tells how many connections its process has. */
const SOURCE = `
let waiting = []
export default async (request) => {
  const { pathname } = new URL(request.url)
  if (pathname === '/sockets') {
    return Response.json(process.getActiveResourcesInfo().filter((it) => it === 'TCPSocketWrap').length)
  }
  if (pathname.startsWith('/url')) return new Response(request.url)
  if (pathname === '/echo') return new Response(request.body, { status: 201 })
  if (pathname === '/slow') {
    const isStopping = new Promise((resolve) => process.once('SIGTERM', resolve))
    console.log('asked')
    await isStopping
    await new Promise((resolve) => setTimeout(resolve, 50))
  }
  if (pathname === '/wait') {
    const all = new Promise((resolve) => waiting.push(resolve))
    if (waiting.length === 20) for (const go of waiting.splice(0)) go()
    await all
  }
  return new Response('ok')
}`

beforeAll(async () => {
  instance = await Instance.start(await prepared(await moduleJar(SOURCE)))
  ;({ port } = await place.router(Number(new URL(instance.url).port)))
})
afterAll(() => {
  place.end()
  return instance.stop()
})

const url = (path: string) => `http://127.0.0.1:${port}/shop${path}`

test('requests to a JavaScript slice share a connection, whatever they carry', async () => {
  await expect.poll(async () => (await fetch(url('/sockets'))).json()).toBe(1)
  const waiting = Array.from({ length: 20 }, () => fetch(url('/wait')).then((it) => it.text()))
  expect(await Promise.all(waiting)).toEqual(waiting.map(() => 'ok'))
  for (const size of [0, 10, 60_000, 3_000_000]) {
    const body = Buffer.alloc(size, 'ü')
    const answer = await fetch(url('/echo'), { method: 'POST', body })
    expect(answer.status).toBe(201)
    expect(body.equals(Buffer.from(await answer.arrayBuffer()))).toBe(true)
  }
  // The large body had a connection of its own. One that is merely idle would stay for 4 s.
  const sockets = async () => (await fetch(url('/sockets'))).json()
  await expect.poll(sockets, { timeout: 2_000 }).toBe(1)
})

test.each([
  [{}, 'http://inner:8000'],
  [{ 'X-Forwarded-Proto': 'https' }, 'https://inner:8000'],
  [{ 'X-Forwarded-Proto': 'https', 'X-Forwarded-Host': 'shop.test' }, 'https://shop.test'],
  [{ 'X-Forwarded-Host': 'shop.test', 'X-Forwarded-Port': '81' }, 'http://shop.test:81'],
])('with %j the URL of a request begins with %s', async (proxy, origin) => {
  const { body } = await ask(port, '/shop/url//a?b', { Host: 'inner:8000', ...proxy })
  expect(body).toBe(`${origin}/url//a?b`)
})

test('an instance that stops answers what it has', async () => {
  const stopping = await Instance.start(await prepared(await moduleJar(SOURCE)))
  const router = await place.router(Number(new URL(stopping.url).port))
  const get = (path: string) => fetch(`http://127.0.0.1:${router.port}/shop${path}`)
  await expect.poll(async () => (await get('/sockets')).json()).toBe(1)
  const slow = get('/slow').then((answer) => answer.text())
  await expect.poll(() => stopping.output).toContain('asked')
  const stopped = stopping.stop()
  expect(await slow).toBe('ok')
  expect(await stopped).toBe(0)
  expect((await get('/')).status).toBe(503)
})

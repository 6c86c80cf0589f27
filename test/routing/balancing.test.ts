import { afterAll, expect, test } from 'vitest'
import { Place } from './place.ts'

const place = new Place()
afterAll(() => place.end())

const ask = (port: number, method = 'GET') =>
  place.client(port, `${method} /shop/ HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n`).ended()

test('a request goes to the instance that has less to do', async () => {
  const release = Promise.withResolvers<void>()
  const taken = [0, 0]
  const ports = await Promise.all(
    taken.map((_, at) =>
      place.program(async (request, response) => {
        taken[at] = (taken[at] ?? 0) + 1
        if (request.method === 'POST') await release.promise
        response.end()
      }),
    ),
  )
  const { port } = await place.router(...ports)
  const slow = ask(port, 'POST')
  await expect.poll(() => taken).toContain(1)
  const busy = taken.indexOf(1)
  for (let count = 0; count < 20; count++) await ask(port)
  expect(taken[busy]).toBe(1)
  release.resolve()
  await slow
})

test('an instance that fails again and again gets no requests for a while, and the log says so', async () => {
  const counts = { bad: 0, good: 0 }
  const bad = await place.program((_, response) => {
    counts.bad++
    response.writeHead(500).end()
  })
  const good = await place.program((_, response) => {
    counts.good++
    response.end()
  })
  const { port, warnings, router } = await place.router(bad, good)
  while (counts.bad < 5) await ask(port)
  expect(router.traffic.answered).toMatchObject([
    { instance: 'web.0', requests: 5, failures: 5 },
    { instance: 'web.1', requests: counts.good, failures: 0 },
  ])
  counts.good = 0
  for (let count = 0; count < 20; count++) await ask(port)
  expect(counts).toEqual({ bad: 5, good: 20 })
  expect(warnings).toEqual([expect.stringMatching(/^web\.0:\d+ keeps failing.* 30 s$/)])
})

test('the only instance keeps its requests, however often it fails', async () => {
  const bad = await place.program((_, response) => response.writeHead(500).end())
  const { port, warnings } = await place.router(bad)
  for (let count = 0; count < 10; count++) expect(await ask(port)).toMatch(/^HTTP\/1.1 500 /)
  expect(warnings).toEqual([])
})

test.each([
  ['GET', 200],
  ['POST', 503],
])('%s is answered with %i when the first instance is overloaded', async (method, status) => {
  let refused = 0
  const busy = await place.program((_, response) => {
    refused++
    response.writeHead(503).end()
  })
  const { port } = await place.router(busy, await place.program((_, response) => response.end()))
  let answer = ''
  while (refused === 0) answer = await ask(port, method)
  expect(answer).toContain(`HTTP/1.1 ${status} `)
})

test('when all instances are overloaded, the client learns it from one of them', async () => {
  const programs = [1, 2, 3].map(() =>
    place.program((_, response) => response.writeHead(503, { 'retry-after': '7' }).end('later')),
  )
  const { port } = await place.router(...(await Promise.all(programs)))
  expect(await ask(port)).toMatch(/^HTTP\/1.1 503 .*\r\nretry-after: 7\r\n.*later/is)
})

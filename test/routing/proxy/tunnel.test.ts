import { afterAll, expect, test } from 'vitest'
import { Place } from '../place.ts'

const place = new Place()
afterAll(() => place.end())

const UPGRADE = ['GET /shop/ws HTTP/1.1', 'Host: a', 'Connection: Upgrade', 'Upgrade: WebSocket']
const asking = (...lines: string[]) => [...UPGRADE, ...lines, '', ''].join('\r\n')

test('a WebSocket connects the client with the program, until one of them closes', async () => {
  const program = await place.rawProgram((received, socket) => {
    const [head = '', sent = ''] = received.split(/\r\n\r\n(.*)/s)
    if (sent === '') {
      expect(head).toMatch(/^GET \/ws .*\r\nConnection: Upgrade\r\nUpgrade: websocket/s)
      socket.write('HTTP/1.1 101 Switching Protocols\r\nUpgrade: websocket\r\n\r\nhello')
    } else if (sent.endsWith('bye')) socket.end('bye')
    else socket.write(`you said ${sent}`)
  })
  const { port, router } = await place.router(program)
  const client = place.client(port, asking('Sec-WebSocket-Key: a'))
  expect(await client.until('hello')).toMatch(/^HTTP\/1.1 101 .*\r\n\r\nhello$/s)
  client.socket.write('\0\xff')
  await client.until('you said \0')
  expect(router.busy).toHaveLength(1)
  client.socket.write('bye')
  expect(await client.ended()).toMatch(/bye$/)
  expect(router.busy).toHaveLength(0)
})

test.each([
  ['Java 11 to 18', asking('Content-Length: 0')],
  ['Firefox', asking().replace('Connection: ', 'Connection: keep-alive, ')],
  ['a client with several offers', asking().replace('Upgrade: Web', 'Upgrade: h2c, Web')],
])('the handshake of %s opens a WebSocket, also through another node', async (_, handshake) => {
  const program = await place.program(
    (_, response) => response.writeHead(400).end(),
    (socket) => {
      socket.write('HTTP/1.1 101 \r\nUpgrade: websocket\r\nSet-Cookie: a=1; Path=/\r\n\r\n')
      socket.pipe(socket)
    },
  )
  const far = await place.router(program)
  const targets = [{ instance: 'web.0', router: `http://127.0.0.1:${far.port}` }]
  for (const { port } of [far, await place.limitedRouter({ targets })]) {
    const client = place.client(port, handshake)
    expect(await client.until('\r\n\r\n')).toMatch(/^HTTP\/1.1 101 .*a=1; Path=\/shop\r\n/s)
    client.socket.write('ping')
    await client.until('ping')
  }
})

test('a client whose WebSocket is refused is told so, and can send nothing past the router', async () => {
  let seen = ''
  const program = await place.rawProgram((received, socket) => {
    seen = received
    socket.write('HTTP/1.1 403 Forbidden\r\nContent-Length: 2\r\n\r\nno')
  })
  const { port } = await place.router(program)
  const client = place.client(port, `${asking()}GET /hidden HTTP/1.1\r\nHost: a\r\n\r\n`)
  expect(await client.ended()).toMatch(/^HTTP\/1.1 403 Forbidden\r\n.*\r\n\r\nno$/s)
  expect(seen).not.toContain('hidden')
})

test.each([
  ['HTTP/2', ['Connection: Upgrade, HTTP2-Settings', 'Upgrade: h2c', 'HTTP2-Settings: a']],
  ['a WebSocket with a body', ['Connection: Upgrade', 'Upgrade: websocket', 'Content-Length: 4']],
])('%s is passed over, and the request answered', async (_, lines) => {
  const program = await place.program(({ headers }, response) => response.end(`${headers.upgrade}`))
  const { port } = await place.router(program)
  const head = ['GET /shop/ HTTP/1.1', 'Host: a', ...lines, '', ''].join('\r\n')
  await place.client(port, head).until('undefined')
})

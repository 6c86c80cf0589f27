import { expect } from 'vitest'
import { NODES, type Site } from './site.ts'
import { Traffic } from './traffic.ts'

/** Applies a blueprint that routes `/<name>/*` to a version of `com.acme:hello`. */
export function applyHello(site: Site, name: string, version: string, options = {}) {
  const { instances = 3, data = false, at } = options
  const rest = `requires = ["http-routing"]
    [slices."com.acme:hello:${version}"]
    instances = ${instances}
    memory = "128MB"
    data = ${data}
    [routing]
    "/${name}/*" = "hello"`
  return site.apply(name, rest, at)
}

/** Sends requests to all routers during `work`; none may fail. Resolves with the answers. */
export async function underLoad(site: Site, name: string, work): Promise<readonly string[]> {
  const traffic = new Traffic(NODES.map((id) => `${site.router(id)}/${name}/`))
  try {
    await traffic.more()
    await work(traffic)
    await traffic.more()
  } finally {
    if ((await traffic.end()).length > 0) console.log(site.complaints())
  }
  expect(traffic.failures).toEqual([])
  return [...traffic.answers.keys()]
}

/**
 * A program that answers requests with its word. At `/events` and over a WebSocket it says ten times a second who it is: its word and its
 * process.
 */
export function hello(word: string): string {
  return `
    import { createHash } from 'node:crypto'
    import { createServer } from 'node:http'

    const name = '${word} ' + process.pid
    const repeat = (send, connection) => {
      const timer = setInterval(send, 100)
      connection.on('error', () => {}).on('close', () => clearInterval(timer))
    }
    const server = createServer((request, response) => {
      if (request.url === '/page') {
        response.setHeader('Content-Type', 'text/html')
        response.end(process.env.PAGE)
      } else if (request.url === '/events') {
        response.writeHead(200, { 'Content-Type': 'text/event-stream' })
        response.write('retry: 100\\n\\n')
        repeat(() => response.write('data: ' + name + '\\n\\n'), response)
      } else request.resume().on('end', () => response.end('${word}'))
    })
    server.on('upgrade', ({ headers }, socket) => {
      // RFC 6455 §1.3
      const key = headers['sec-websocket-key'] + '258EAFA5-E914-47DA-95CA-C5AB0DC85B11'
      const accept = createHash('sha1').update(key).digest('base64')
      const lines = ['Upgrade: websocket', 'Connection: Upgrade', 'Sec-WebSocket-Accept: ' + accept]
      socket.write(['HTTP/1.1 101 Switching Protocols', ...lines, '', ''].join('\\r\\n'))
      const frame = Buffer.from('\\x81' + String.fromCharCode(name.length) + name, 'latin1')
      repeat(() => socket.write(frame), socket)
      // Whoever closes waits for the answer.
      const isEnd = (bytes) => (bytes[0] & 15) === 8
      socket.on('data', (bytes) => isEnd(bytes) && socket.end(Buffer.from([0x88, 0])))
    })
    server.listen(process.env.PORT, process.env.HOST)`
}

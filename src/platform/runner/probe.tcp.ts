import { connect, createServer } from 'node:net'
import type { Health } from './supervisor-messages.ts'

/**
 * Asks the program on `port` of this machine how it is. By hand, since Node's client for HTTP takes
 * 15 MB, and a status is all that counts.
 */
export function probe(port: number, path: string | undefined): Promise<Health> {
  return new Promise((resolve) => {
    const socket = connect({ port, host: LOCAL, noDelay: true })
    let head = ''
    let isConnected = false
    const finish = (health: Health) => {
      socket.destroy()
      resolve(health)
    }
    const fail = () => {
      const reason = isConnected
        ? `GET ${path} got no response`
        : `nothing is listening on its port ${port}`
      finish({ isHealthy: false, isSilent: true, isClosed: !isConnected, reason })
    }
    socket.setTimeout(ANSWER_MS, fail)
    socket.on('error', fail)
    socket.on('close', fail)
    socket.on('connect', () => {
      isConnected = true
      if (path === undefined) return finish({ isHealthy: true })
      socket.write(
        `GET ${path} HTTP/1.1\r\nHost: ${LOCAL}:${port}\r\nAccept: */*\r\nConnection: close\r\n\r\n`,
      )
    })
    socket.setEncoding('latin1')
    socket.on('data', (text: string) => {
      head += text
      const status = /^HTTP\/1\.\d (\d{3})/.exec(head)?.[1]
      if (status !== undefined) finish(judge(status, path))
      else if (head.length > STATUS_BYTES_MAX) fail()
    })
  })
}

function judge(status: string, path: string | undefined): Health {
  if (/^[23]/.test(status)) return { isHealthy: true }
  return { isHealthy: false, isSilent: false, reason: `GET ${path} returned ${status}` }
}

/** The first of `ports` that nobody listens on. */
export async function freePort(ports: Iterable<number>): Promise<number | undefined> {
  for (const port of ports) if (await isFree(port)) return port
  return undefined
}

function isFree(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const server = createServer()
    server.on('error', () => resolve(false))
    server.listen({ port, host: LOCAL, exclusive: true }, () => server.close(() => resolve(true)))
  })
}

const LOCAL = '127.0.0.1'

/**
 * A health check that asks a database may take its time; beyond this, requests would wait too long
 * as well.
 */
const ANSWER_MS = 5_000

/** `HTTP/1.1 200` has 12. */
const STATUS_BYTES_MAX = 64

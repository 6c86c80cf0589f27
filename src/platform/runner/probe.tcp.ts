import { connect, createServer } from 'node:net'
import type { Health } from './supervisor-messages.ts'

/**
 * Checks the health of the program on a local port: with a GET of `path`, or with a TCP connect if
 * there is no path. Uses a raw socket, since Node's HTTP client costs 15 MB and only the status is
 * needed.
 */
export function probe(port: number, path: string | undefined): Promise<Health> {
  return new Promise((resolve) => {
    const socket = connect({ port, host: LOOPBACK, noDelay: true })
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
    socket.setTimeout(PROBE_TIMEOUT_MS, fail)
    socket.on('error', fail)
    socket.on('close', fail)
    socket.on('connect', () => {
      isConnected = true
      if (path === undefined) return finish({ isHealthy: true })
      socket.write(
        `GET ${path} HTTP/1.1\r\nHost: ${LOOPBACK}:${port}\r\nAccept: */*\r\nConnection: close\r\n\r\n`,
      )
    })
    socket.setEncoding('latin1')
    socket.on('data', (text: string) => {
      head += text
      const status = /^HTTP\/1\.\d (\d{3})/.exec(head)?.[1]
      if (status !== undefined) finish(healthFromStatus(status, path))
      else if (head.length > STATUS_BYTES_MAX) fail()
    })
  })
}

function healthFromStatus(status: string, path: string | undefined): Health {
  if (/^[23]/.test(status)) return { isHealthy: true }
  return { isHealthy: false, isSilent: false, reason: `GET ${path} returned ${status}` }
}

/** Returns the first of `ports` that is free. */
export async function freePort(ports: Iterable<number>): Promise<number | undefined> {
  for (const port of ports) if (await isFree(port)) return port
  return undefined
}

function isFree(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const server = createServer()
    server.on('error', () => resolve(false))
    server.listen({ port, host: LOOPBACK, exclusive: true }, () =>
      server.close(() => resolve(true)),
    )
  })
}

const LOOPBACK = '127.0.0.1'

/**
 * Probe timeout. It allows for a health check that queries a database. A program slower than this
 * would also be too slow for requests.
 */
const PROBE_TIMEOUT_MS = 5_000

/** Bytes to read before giving up on a status line. `HTTP/1.1 200` has 12. */
const STATUS_BYTES_MAX = 64

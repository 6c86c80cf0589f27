import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { connect } from 'node:http2'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { connect as connectTls } from 'node:tls'
import { onTestFinished } from 'vitest'
import { DEFAULT_EDGE } from '../../../src/routing/control/edge.ts'
import type { Place } from '../place.ts'

export const CERTIFICATE = join(import.meta.dirname, '../../support/fixture/tls/localhost.pem')

const chain = readFileSync(CERTIFICATE, 'utf8')
const key = readFileSync(CERTIFICATE.replace(/pem$/, 'key'), 'utf8')
const certificates = [{ names: ['localhost'], kind: 'ec', untilMs: Infinity, chain, key }]

/** Starts a router with TLS that routes `/shop/*` to the program's port. */
export async function secureRouter(place: Place, program: number, limits = {}) {
  const { router, warnings } = await place.router()
  const targets = [{ instance: 'web.0', port: program, isLeaving: false }]
  const routes = [{ path: '/shop/*', blueprint: 'shop', slice: 'web', targets, ...limits }]
  const offer = (offersHttp2: boolean) => {
    const edge = { ...DEFAULT_EDGE, version: `${offersHttp2}`, certificates, offersHttp2 }
    router.use({ version: '2', hop: 'secret', routes, edge })
  }
  offer(true)
  const port = await router.listenWithTls({ host: '127.0.0.1', port: 0 })
  return { router, warnings, port, offer, origin: `https://127.0.0.1:${port}` }
}

export async function openSession(origin: string, { servername } = {}) {
  const session = connect(origin, { servername, rejectUnauthorized: false, maxSessionMemory: 100 })
  session.on('error', () => {})
  onTestFinished(() => session.destroy())
  await once(session, 'remoteSettings')
  return session
}

export async function openTls(
  port: number,
  ALPNProtocols = ['h2', 'http/1.1'],
  ecdhCurve = 'auto',
) {
  const options = { host: '127.0.0.1', port, servername: 'localhost', rejectUnauthorized: false }
  const socket = connectTls({ ...options, ALPNProtocols, ecdhCurve }).on('error', () => {})
  onTestFinished(() => void socket.destroy())
  await once(socket, 'secureConnect')
  return socket
}

export const GET = { ':path': '/shop/a' }
export const POST = { ':path': '/shop/a', ':method': 'POST' }

/** Resolves with the whole response, even if the request has not ended. */
export async function responseOf(stream) {
  const [headers] = await once(stream, 'response')
  const body = await text(stream.iterator({ destroyOnReturn: false }))
  return { status: headers[':status'], headers, body }
}

export const closed = (emitter) =>
  new Promise((resolve) => emitter.on('error', () => {}).once('close', resolve))

/** Opens uploads until the router refuses one for lack of memory. */
export async function fillMemory(origin: string) {
  const sessions = await Promise.all(Array(4).fill(origin).map(openSession))
  const streams = sessions.flatMap((session) =>
    Array.from({ length: 128 }, () => session.request({ ...POST, ':path': '/other' })),
  )
  await Promise.race(streams.map(closed))
  return { sessions, streams }
}

import type { Server } from 'node:http'
import type { AddressInfo } from 'node:net'
import type { Slice } from 'aether/slice'
import { FIRST_SOCKET_FD, PEER_FD_VARIABLE } from '../base/sockets.ts'
import { serviceJobs } from '../slice/service/service-jobs.driver.ts'
import { blueprintMethods } from './control/blueprint-methods.ts'
import { NodeLink } from './control/node-link.driver.ts'
import { listenForPeers } from './control/peer-listener.http.ts'
import { trafficMethod } from './control/traffic-method.ts'
import { HttpRouter } from './proxy/router.http.ts'

let router: HttpRouter | undefined
let link: NodeLink | undefined
let peerServer: Server | undefined

/** Routes external requests to slice instances. The service is declared in `service.toml`. */
export const slice: Slice = {
  admin: [trafficMethod(() => router?.traffic)],
  blueprintMethods: blueprintMethods({
    routes: () => link?.routes ?? [],
    traffic: () => router?.traffic.traffic ?? [],
  }),

  async start({ environment: { host, peerHost, listeners }, feed, log }) {
    const [httpSocket, httpsSocket, internalSocket] = LISTENERS.map((name) => {
      return listeners[name]?.bind.find((socket) => 'fd' in socket)
    })
    if (httpSocket === undefined) throw new Error('the node did not pass a socket to the router')
    router = new HttpRouter(log, Math.random, { feed, log })
    const port = await router.listenOn(httpSocket.fd)
    const hasInternalListener = isPassed(internalSocket)
    if (hasInternalListener) await router.listenInternally(internalSocket)
    const internalProblem = hasInternalListener
      ? undefined
      : describeMissingListener(listeners['internal']?.port)
    if (internalProblem !== undefined) log.warn({}, internalProblem)
    const opened = Promise.withResolvers<void>()
    const peerUrl = peerHost && (await openPeerListener(peerHost, router, opened.promise))
    if (peerHost && peerUrl === undefined) log.warn({}, NO_PEER_SOCKET)
    const publicUrl = urlOf(host, port)
    const url = peerUrl ?? publicUrl
    const jobs = serviceJobs({ feed, log })
    link = new NodeLink({ router, feed, url, publicUrl, internalProblem, jobs })
    await link.open()
    opened.resolve()
    if (httpsSocket !== undefined) link.reportHttpsPort(await router.listenWithTls(httpsSocket))
  },

  async stop() {
    peerServer?.close()
    await Promise.all([link?.close(), router?.close()])
  },
}

const LISTENERS = ['http', 'https', 'internal']

function urlOf(host: string, port: number): string {
  return `http://${host.includes(':') ? `[${host}]` : host}:${port}`
}

/**
 * Listens for other routers, whose links wait until `opened` says that their keys are known. Returns
 * the listener's URL, or undefined if the runner has passed no socket for it.
 */
async function openPeerListener(
  host: string,
  { links }: HttpRouter,
  opened: Promise<void>,
): Promise<string | undefined> {
  const fd = process.env[PEER_FD_VARIABLE]
  if (fd === undefined) return undefined
  peerServer = await listenForPeers(Number(fd), (socket) => {
    void opened.then(() => links.acceptUpgrade(socket))
  })
  return urlOf(host, (peerServer.address() as AddressInfo).port)
}

/**
 * Reports whether the runner has passed the socket to this process. It leaves out one whose port is
 * in use, and `LISTEN_FDS` has their number.
 */
function isPassed(socket: { readonly fd: number } | undefined): socket is { readonly fd: number } {
  return socket !== undefined && socket.fd < FIRST_SOCKET_FD + Number(process.env['LISTEN_FDS'])
}

function describeMissingListener(port: number | undefined): string {
  return `internal routes are not served: port ${port} is in use. Set internal_port in [routing] of aether.toml. Then run aether stop on this node and start it again`
}

const NO_PEER_SOCKET =
  'other routers connect to the public address of this router: the aether-runner process is from an older version. To update it, run aether stop on this node and start it again'

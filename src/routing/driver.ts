import type { Slice } from 'aether/slice'
import { FIRST_SOCKET_FD } from '../base/sockets.ts'
import { serviceJobs } from '../slice/service/service-jobs.driver.ts'
import { blueprintMethods } from './control/blueprint-methods.ts'
import { NodeLink } from './control/node-link.driver.ts'
import { trafficMethod } from './control/traffic-method.ts'
import { HttpRouter } from './proxy/router.http.ts'

let router: HttpRouter | undefined
let link: NodeLink | undefined

/** Routes external requests to slice instances. The service is declared in `service.toml`. */
export const slice: Slice = {
  admin: [trafficMethod(() => router?.traffic)],
  blueprintMethods: blueprintMethods({
    routes: () => link?.routes ?? [],
    traffic: () => router?.traffic.traffic ?? [],
  }),

  async start({ environment: { host, listeners }, feed, log }) {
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
    const urlHost = host.includes(':') ? `[${host}]` : host
    const url = `http://${urlHost}:${port}`
    link = new NodeLink({ router, feed, url, internalProblem, jobs: serviceJobs({ feed, log }) })
    await link.open()
    if (httpsSocket === undefined) return
    if (isPassed(httpsSocket)) await router.listenWithTls(httpsSocket)
    else log.warn({}, RUNNER_TOO_OLD)
  },

  async stop() {
    await Promise.all([link?.close(), router?.close()])
  },
}

const LISTENERS = ['http', 'https', 'internal']

/**
 * Reports whether the runner has passed the socket to this process. An older runner passes fewer
 * sockets, and `LISTEN_FDS` has their number.
 */
function isPassed(socket: { readonly fd: number } | undefined): socket is { readonly fd: number } {
  return socket !== undefined && socket.fd < FIRST_SOCKET_FD + Number(process.env['LISTEN_FDS'])
}

function describeMissingListener(port: number | undefined): string {
  if (port === undefined) return 'internal routes are not served: this node must be upgraded first'
  return `internal routes are not served: port ${port} is in use, or the aether-runner process is older than 0.7.0. If the port is in use, set internal_port in [routing] of aether.toml. In both cases, run aether stop on this node and start it again`
}

const RUNNER_TOO_OLD =
  'TLS is not available yet: the aether-runner process is from an older version. To update it, run aether stop on this node and start it again'

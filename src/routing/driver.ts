import type { Slice } from 'aether/slice'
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
    const [httpSocket, httpsSocket] = ['http', 'https'].map((name) => {
      return listeners[name]?.bind.find((socket) => 'fd' in socket)
    })
    if (httpSocket === undefined) throw new Error('the node did not pass a socket to the router')
    router = new HttpRouter(log, Math.random, { feed, log })
    const port = await router.listenOn(httpSocket.fd)
    const urlHost = host.includes(':') ? `[${host}]` : host
    const url = `http://${urlHost}:${port}`
    link = new NodeLink({ router, feed, url, jobs: serviceJobs({ feed, log }) })
    await link.open()
    if (httpsSocket === undefined) return
    if (process.env['LISTEN_FDS'] === '2') await router.listenWithTls(httpsSocket)
    else log.warn({}, RUNNER_TOO_OLD)
  },

  async stop() {
    await Promise.all([link?.close(), router?.close()])
  },
}

const RUNNER_TOO_OLD =
  'TLS is not available yet: the aether-runner process is from an older version. To update it, stop that process. This restarts all instances on this node'

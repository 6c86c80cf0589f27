import type { Slice } from 'aether/slice'
import type { Jobs } from '../base/jobs.ts'
import { serviceJobs } from '../slice/service/service-jobs.driver.ts'
import { adminMethods, type RunningService } from './admin-methods.ts'
import { FileService } from './file-service.ts'
import { hostOf } from './host.driver.ts'
import { S3Server } from './server.http.ts'

/** Cleanup interval: half the grace period for which removed content is kept. */
const CLEAN_UP_INTERVAL_MS = 15_000

let server: S3Server | undefined
let jobs: Jobs | undefined
let running: RunningService | undefined

/** Serves S3 on this node while any blueprint requires it. */
export const slice: Slice = {
  admin: adminMethods(() => running),

  async start(context) {
    const { configuration, environment, feed, log, metrics } = context
    const { bind = [], port = 0 } = environment.listeners['s3'] ?? {}
    const { publicHost } = environment
    const domains = ['localhost', environment.host.toLowerCase()]
    if (publicHost !== undefined) domains.push(publicHost)
    const service = new FileService(hostOf(context), domains)
    const allowPlain = configuration['allowPlain'] === true
    server = new S3Server(service, log, metrics, { allowPlain })
    let isCleaner = false
    let hasCertificate = false
    await feed.watch(({ blueprints, members, self, tls }) => {
      service.use(blueprints)
      server?.listener.use({ tls })
      hasCertificate = tls?.http !== undefined
      // The live node with the lowest id that runs this service does the cleanup. It is harmless if
      // two nodes both take that role.
      const serving = members.filter(({ isUp, status }) => isUp && status)
      isCleaner = serving.every(({ node }) => node >= self)
    })
    await server.listener.listen(bind)
    feed.report({ status: { features: [] } })

    const isPublic = configuration['port'] !== undefined && !environment.isLocal
    const nodeHost = environment.host.includes(':') ? `[${environment.host}]` : environment.host
    const host = publicHost ?? nodeHost
    const endpoint = () => {
      if (!isPublic) return `http://127.0.0.1:${port}`
      const scheme = hasCertificate ? 'https' : 'http'
      return `${scheme}://${host}:${port}`
    }
    running = { service, endpoint }

    jobs = serviceJobs(context)
    const run = async (signal: AbortSignal) =>
      isCleaner ? service.cleanUp(log, signal) : undefined
    const failure = 'could not remove unused data'
    jobs.start(
      { name: 'clean-up', intervalMs: CLEAN_UP_INTERVAL_MS, run, failure, backOff: 'none' },
      0,
    )
  },

  async stop() {
    await Promise.all([jobs?.close(), server?.close()])
  },
}

import type { Slice } from 'aether/slice'
import type { Jobs } from '../base/jobs.ts'
import { serviceJobs } from '../slice/service/service-jobs.driver.ts'
import { type Administered, adminMethods } from './admin-methods.ts'
import { FileService } from './file-service.ts'
import { hostOf } from './host.driver.ts'
import { S3Server } from './server.http.ts'

/** Half the time for which removed content stays anyway. */
const CLEAN_UP_INTERVAL_MS = 15_000

let server: S3Server | undefined
let jobs: Jobs | undefined
let administered: Administered | undefined

/** Serves S3 on this node, while a blueprint requires it. */
export const slice: Slice = {
  admin: adminMethods(() => administered),

  async start(context) {
    const { configuration, environment, feed, log, metrics } = context
    const { bind = [], port = 0 } = environment.listeners['s3'] ?? {}
    const { publicHost } = environment
    const names = ['localhost', environment.host.toLowerCase(), publicHost ?? []].flat()
    const service = new FileService(hostOf(context), names)
    server = new S3Server(service, log, metrics)
    let isCleaner = false
    let hasCertificate = false
    await feed.watch(({ blueprints, members, self, tls }) => {
      service.use(blueprints)
      server?.listener.use({ tls })
      hasCertificate = tls?.http !== undefined
      // Of the nodes on which this service runs. Two that both take themselves for it do no harm.
      isCleaner = members.every(({ node, isUp, status }) => node >= self || !isUp || !status)
    })
    await server.listener.listen(bind)
    feed.report({ status: { features: [] } })

    const isPublic = configuration['port'] !== undefined && !environment.isLocal
    const own = environment.host.includes(':') ? `[${environment.host}]` : environment.host
    const host = publicHost ?? own
    const origin = () => (hasCertificate ? `https://${host}` : `http://${host}`)
    administered = {
      service,
      endpoint: () => `${isPublic ? origin() : 'http://127.0.0.1'}:${port}`,
    }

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

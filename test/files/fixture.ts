/** The service `files` in this process, connected to the stores of a node on a disk twin. */
import { randomUUID } from 'node:crypto'
import { FileService } from '../../src/files/file-service.ts'
import { hostOf } from '../../src/files/host.driver.ts'
import { S3Server } from '../../src/files/server.http.ts'
import { ContextNode } from '../slice/context/fixture.ts'
import { freePort } from '../support/fixture/port.ts'
import { s3Client } from './client.ts'

const DAY_MS = 86_400_000

export class FilesFixture {
  node: ContextNode
  endpoint = ''
  /** Added to the service's clock. */
  aheadMs = 0
  service: FileService
  server: S3Server
  /** The errors and warnings of the service. */
  readonly logged = []
  readonly #blueprints = {}
  readonly #clients = []
  #port = 0
  #buckets = 0

  /** For processes that are made later. Without it they are on a node of 0.3.0. */
  deletionClock

  static async open(): Promise<FilesFixture> {
    const files = new FilesFixture()
    files.node = await ContextNode.open()
    files.#port = await freePort()
    files.endpoint = `http://127.0.0.1:${files.#port}`
    files.service = files.serviceOn('n1')
    files.credentials()
    await files.startServer()
    return files
  }

  get log() {
    const write = (fields, message) => void this.logged.push({ ...fields, message })
    return { info() {}, warn: write, error: write }
  }

  /** A further process on the same stores, as on another node. */
  serviceOn(node: string, client = this.node.client('files')): FileService {
    const { map, blobs } = client
    const clock = { nowMs: () => Date.now() + this.aheadMs }
    const { deletionClock } = this
    const host = hostOf({
      environment: { node },
      map,
      blobs,
      clock,
      deletionClock,
      newRequestId: randomUUID,
      auditPurge: (subject, detail) => client.auditPurge?.(subject, detail),
    })
    const service = new FileService(host, ['localhost'])
    service.use(this.#blueprints)
    return service
  }

  /** Of a blueprint, which from now on requires the service. */
  credentials(blueprint = 'shop', settings = {}) {
    const secret = `secret-of-${blueprint}`
    this.#blueprints[blueprint] ??= {
      secret,
      settings: { quota: 2 ** 40, abortUploadsAfter: 7 * DAY_MS, ...settings },
    }
    return { accessKeyId: blueprint, secretAccessKey: secret }
  }

  /** It repeats no request. */
  client(blueprint = 'shop', options = {}) {
    const credentials = this.credentials(blueprint)
    const client = s3Client(this.endpoint, credentials, { maxAttempts: 1, ...options })
    this.#clients.push(client)
    return client
  }

  /** Creates a bucket, and resolves with its name. */
  async bucket(name = `bucket-${++this.#buckets}`, blueprint = 'shop'): Promise<string> {
    this.credentials(blueprint)
    const created = await this.service.storeOf(blueprint).createBucket(name)
    if (!created.ok) throw new Error(created.error.detail)
    return name
  }

  /** Runs the clean-up as it would run that much later. */
  async cleanUpAfter(ms: number): Promise<void> {
    this.aheadMs += ms
    await this.service.cleanUp(this.log)
    this.aheadMs -= ms
  }

  async startServer(): Promise<void> {
    this.server = new S3Server(this.service, this.log, { counter: () => () => {} })
    await this.server.listener.listen([{ host: '127.0.0.1', port: this.#port }])
  }

  stopServer(): Promise<void> {
    return this.server.close()
  }

  async close(): Promise<void> {
    for (const client of this.#clients) client.destroy()
    await this.stopServer()
    await this.node.close()
  }
}

/**
 * `BackupSource` and `RestoreTarget` over HTTP, for administrators. The client reads and writes the
 * backup's files itself: no request names a path on the node.
 */
import { finished } from 'node:stream/promises'
import * as z from 'zod'
import {
  BACKUP_ID,
  CHUNK_BYTES_MAX,
  ControlRecord,
  GROUPS,
  Reference,
  Sha256,
} from '../../backup/index.ts'
import { encodeBinary } from '../../base/binary.ts'
import { isDamage } from '../../base/fault.ts'
import { KEY_BYTES_MAX } from '../../base/port.ts'
import { Semaphore } from '../../base/semaphore.ts'
import { challengeOf } from '../../slice/challenge.http.ts'
import type { Exchange } from '../../slice/index.ts'
import { type ApiRefusal, methodNotAllowed, notFound } from '../api/api-refusal.ts'
import { sendJson } from '../http/json.ts'
import { RETRY_SOON } from '../http/refusal.ts'
import { announcesMore, readBody, readJson } from '../http/request-body.ts'
import { type BackupParts, BackupRefusal } from './cluster-access.ts'
import { ClusterSource } from './cluster-source.ts'
import { ClusterTarget } from './cluster-target.ts'

export type BackupApiParts = BackupParts & {
  /** Writes an entry to the audit log. */
  readonly audit: (exchange: Exchange, action: string, subject: string) => Promise<void>
}

/** Resolves with the JSON of the answer, or with undefined when it has answered itself. */
type Route = (exchange: Exchange, query: Record<string, string>) => Promise<object | undefined>

/** The largest write of the map, in a page. */
const PAGE_BYTES_MAX = 8 * 1_024 * 1_024

/** A list of blobs with their references, or a whole control state, which nodes hold in memory. */
const JSON_BYTES_MAX = 64 * 1_024 * 1_024

/** Chunks that are being sent, 4 MiB each, and requests that wait for their turn. */
const CHUNKS_AT_ONCE = 8
const CHUNKS_WAITING_MAX = 64

const Count = z
  .string()
  .regex(/^\d{1,15}$/)
  .transform(Number)
const Lease = z.object({ lease: z.uuid(), createdMs: Count.optional() })
const Range = z.object({
  digest: Sha256,
  start: Count,
  size: Count.refine((size) => size <= CHUNK_BYTES_MAX),
})
const Page = z.object({
  group: z.enum(GROUPS),
  partition: Count,
  since: z.string().max(64).optional(),
  after: z
    .string()
    .regex(/^[0-9a-f-]{36}\.[0-9a-f]{1,8400}$/)
    .optional(),
})
const Restore = z.object({ backup: z.string().regex(BACKUP_ID) })
const Upload = Restore.extend({ digest: Sha256, reference: Reference })
const Blobs = z.object({
  blobs: z.array(z.object({ digest: Sha256, references: z.array(Reference).min(1) })),
})
const Control = z.object({
  control: z.array(
    ControlRecord.refine(({ key, value }) => fits(key, KEY_BYTES_MAX) && fits(value, 64 * 1_024)),
  ),
})

export class BackupApi {
  readonly #parts: BackupApiParts
  readonly #source: ClusterSource
  readonly #routes: Readonly<Record<string, Readonly<Record<string, Route>>>>
  readonly #sending = new Semaphore(CHUNKS_AT_ONCE, CHUNKS_WAITING_MAX)
  /** Reused from chunk to chunk, and left to the garbage collector between backups. */
  #buffers = new WeakRef<Uint8Array[]>([])

  constructor(parts: BackupApiParts) {
    this.#parts = parts
    this.#source = new ClusterSource(parts)
    this.#routes = { ...this.#backupRoutes(), ...this.#restoreRoutes(new ClusterTarget(parts)) }
  }

  /** Answers a request for `rest` below `/api/v1/backup/`, or gives the reason not to. */
  async serve(exchange: Exchange, rest: string): Promise<ApiRefusal | undefined> {
    const { request, response, principal } = exchange
    if (!principal.may('administer')) return challengeOf(principal)
    const [path = '', query] = rest.split('?')
    const methods = Object.hasOwn(this.#routes, path) ? this.#routes[path] : undefined
    if (methods === undefined) return notFound(`There are ${Object.keys(this.#routes).join(', ')}.`)
    const route = methods[request.method ?? '']
    if (route === undefined) return methodNotAllowed(Object.keys(methods).join(', '))
    try {
      const answer = await route(exchange, Object.fromEntries(new URLSearchParams(query)))
      if (answer !== undefined) sendJson(response, 200, answer)
      return undefined
    } catch (error) {
      return refusalOf(error)
    }
  }

  #backupRoutes(): Record<string, Record<string, Route>> {
    const source = this.#source
    return {
      lease: {
        POST: () => source.begin(),
        PUT: async (_, query) => ({ isHeld: await source.renew(parse(Lease, query).lease) }),
        DELETE: async (_, query) => {
          const { lease, createdMs } = parse(Lease, query)
          await source.end(lease, createdMs)
          return {}
        },
      },
      control: {
        GET: async (exchange) => {
          await this.#parts.audit(exchange, 'backup', 'all data and secrets')
          exchange.response.setHeader('Cache-Control', 'no-store')
          return { control: await source.control() }
        },
      },
      cursors: { GET: async () => ({ cursors: await source.cursors() }) },
      page: { GET: (exchange, query) => this.#sendPage(exchange, parse(Page, query)) },
      blob: { GET: (exchange, query) => this.#sendChunk(exchange, parse(Range, query)) },
    }
  }

  #restoreRoutes(target: ClusterTarget): Record<string, Record<string, Route>> {
    const begin: Route = async (exchange, query) => {
      const { backup } = parse(Restore, query)
      await target.begin(backup)
      await this.#parts.audit(exchange, 'restore', `backup ${backup}`)
      return {}
    }
    const references: Route = async (exchange, query) => {
      const { backup } = parse(Restore, query)
      return { missing: await target.retainBlobs(backup, (await jsonOf(exchange, Blobs)).blobs) }
    }
    const blob: Route = async (exchange, query) => {
      const { backup, digest, reference } = parse(Upload, query)
      const open = () => {
        exchange.acceptBody()
        // A refusal half-way must leave the connection open for the answer.
        return exchange.request.iterator({ destroyOnReturn: false })
      }
      await target.putBlob(backup, { digest, reference, open })
      return {}
    }
    const entries: Route = async (exchange, query) => {
      await target.putEntries(parse(Restore, query).backup, await pageOf(exchange))
      return {}
    }
    const control: Route = async (exchange, query) =>
      target.finish(parse(Restore, query).backup, (await jsonOf(exchange, Control)).control)
    return {
      restore: { PUT: begin },
      'restore/references': { PUT: references },
      'restore/blob': { PUT: blob },
      'restore/entries': { PUT: entries },
      'restore/control': { PUT: control },
    }
  }

  /** The body is the JSON of the page's head behind its length in four bytes, then the page. */
  async #sendPage({ response }: Exchange, query: z.output<typeof Page>): Promise<undefined> {
    if (query.partition >= this.#parts.transfer.partitionCount) throw invalid('partition')
    const page = await this.#source.page(query)
    const { bytes = new Uint8Array(), ...head } = page ?? {}
    const body = encodeBinary((writer) => writer.sizedText(JSON.stringify(head)).bytes(bytes))
    response.writeHead(200, binaryHeaders(body)).end(body)
  }

  /** The body is empty when the bytes are damaged, which is known before the answer begins. */
  async #sendChunk({ response }: Exchange, range: z.output<typeof Range>): Promise<undefined> {
    const isSent = await this.#sending.take(async () => {
      const buffers = this.#buffers.deref() ?? []
      this.#buffers = new WeakRef(buffers)
      const buffer = buffers.pop() ?? new Uint8Array(CHUNK_BYTES_MAX)
      const bytes = buffer.subarray(0, range.size)
      const isRead = await this.#source.readBlob(range.digest, range.start, bytes)
      const body = isRead ? bytes : new Uint8Array()
      response.writeHead(200, binaryHeaders(body)).end(body)
      // The socket of a client that has gone may still refer to the buffer.
      await finished(response).then(
        () => buffers.push(buffer),
        () => {},
      )
      return true
    })
    if (isSent) return
    throw new BackupRefusal('unavailable', 'Too many backups read from this node.', 'Try again.')
  }
}

function binaryHeaders({ length }: Uint8Array) {
  return { 'Content-Type': 'application/octet-stream', 'Content-Length': length }
}

function fits(text: string, bytesMax: number): boolean {
  return text.isWellFormed() && Buffer.byteLength(text) <= bytesMax
}

function parse<T>(schema: z.ZodType<T>, query: Record<string, string>): T {
  const parsed = schema.safeParse(query)
  if (parsed.success) return parsed.data
  throw invalid(parsed.error.issues.map(({ path }) => path.join('.')).join(', '))
}

async function jsonOf<T extends object>(exchange: Exchange, schema: z.ZodType<T>): Promise<T> {
  const body = await readJson(exchange, schema, JSON_BYTES_MAX)
  if (body === undefined || body === 'cut') throw invalid('body')
  return body
}

async function pageOf(exchange: Exchange): Promise<Uint8Array> {
  if (announcesMore(exchange.request, PAGE_BYTES_MAX)) throw invalid('body')
  exchange.acceptBody()
  const body = await readBody(exchange.request, PAGE_BYTES_MAX)
  if (!body.ok) throw invalid('body')
  return body.value
}

function invalid(what: string): BackupRefusal {
  const next = 'Use aether backup, in the version of the server or a later one.'
  return new BackupRefusal('invalid', `The request has no valid ${what}.`, next)
}

const STATUS = {
  invalid: [400, 'Bad request'],
  conflict: [409, 'Conflict'],
  unavailable: [503, 'Unavailable'],
  'no-space': [507, 'Insufficient storage'],
} as const

function refusalOf(error: unknown): ApiRefusal {
  if (isDamage(error)) {
    const { message: detail, next } = error
    return { problem: { status: 500, title: 'Stored data is damaged', detail, next } }
  }
  if (!(error instanceof BackupRefusal)) throw error
  const { kind, message: detail, next } = error
  const [status, title] = STATUS[kind]
  const problem = { status, title, detail, kind, next }
  return kind === 'unavailable' ? { problem, headers: RETRY_SOON } : { problem }
}

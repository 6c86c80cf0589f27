import type { Socket } from 'node:net'
import type { DeletionClock, LoadFigure } from 'aether/slice'
import { AssertionError, assert } from '../../../base/assert.ts'
import type { BlobStore, DistributedMap } from '../../../base/port.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { errorMessage } from '../../../base/text.ts'
import type {
  AdminCall,
  AdminRefusal,
  AuditRecorder,
  Log,
  Principal,
  Problem,
} from '../../index.ts'
import { Channel, encode, type Incoming, type Outgoing } from '../channel.tcp.ts'
import { costOf, METHODS, type Method, type MethodTraits, WINDOW_BYTES } from '../protocol.ts'
import type { AdminRequest, Replies } from '../replies.ts'
import { REQUESTS, type RequestName } from '../requests.ts'
import { BlobHandlers, type BlobReferences } from './blobs.driver.ts'
import { ControlHandlers, type ControlHistory } from './control.driver.ts'
import { FeedSender, type FeedSource } from './feed.driver.ts'
import { type Handlers, unavailable } from './handlers.driver.ts'
import { mapHandlers } from './map.driver.ts'
import { MethodCalls } from './method-calls.driver.ts'
import { Namespace } from './namespace.ts'

/** The node's stores and functions that are exposed to services. */
export type ContextParts = {
  readonly map: DistributedMap
  readonly blobs: BlobStore
  readonly references: BlobReferences
  readonly control: ControlHistory
  readonly feed: FeedSource
  readonly deletionClock: DeletionClock
  readonly verifyToken: (token: string) => Promise<Result<VerifiedToken | undefined, Problem>>
  readonly audit: Pick<AuditRecorder, 'enqueue'>
  readonly log: Log
}

type VerifiedToken = { readonly principal: Principal; readonly validUntilMs: number }

/** Longest time that a service may cache a verified token, and so may miss its revocation. */
const TOKEN_CACHE_MS_MAX = 60_000

/**
 * Send buffer limit. It is twice the window, since long-lived calls and the feed do not count
 * toward the window.
 */
const UNSENT_BYTES_MAX = 2 * WINDOW_BYTES

/** The node's end of the connection to one service process. */
export class ServiceConnection {
  readonly service: string
  readonly #closed = Promise.withResolvers<void>()
  readonly closed = this.#closed.promise
  /** True once the process has started and accepts admin calls. */
  isAdminReady = false
  onAdminReady = (): void => {}
  /** Undefined until the process accepts calls from blueprints. */
  methods: MethodCalls | undefined
  /** The latest load report, and its arrival time on the `performance.now()` clock. */
  load: { readonly figures: readonly LoadFigure[]; readonly atMs: number } = {
    figures: [],
    atMs: 0,
  }
  readonly #parts: ContextParts
  readonly #channel: Channel
  readonly #blobs: BlobHandlers
  readonly #control: ControlHandlers
  readonly #handlers: Handlers
  readonly #adminCalls = new Map<number, AdminCall>()
  #lastAdminCallId = 0
  #feed: FeedSender | undefined
  #inFlightBytes = 0

  constructor(socket: Socket, service: string, parts: ContextParts) {
    const { map, blobs, references, control } = parts
    const namespace = new Namespace(service)
    const channel = new Channel(socket, new Uint8Array(0), {
      serve: (method, message, sizeBytes) => this.#serve(method, message, sizeBytes),
      closed: () => this.#release(),
    })
    this.service = service
    this.#parts = parts
    this.#channel = channel
    this.#blobs = new BlobHandlers({ blobs, references, namespace, channel })
    this.#control = new ControlHandlers(control, namespace.controlPrefix)
    this.#handlers = {
      ...mapHandlers(map, namespace),
      ...this.#blobs.handlers,
      ...this.#control.handlers,
      ...this.#ownHandlers(),
    }
  }

  async callAdmin(
    method: string,
    input: unknown,
    call: AdminCall,
  ): Promise<Result<unknown, AdminRefusal>> {
    const id = ++this.#lastAdminCallId
    const json: AdminRequest = { call: id, method, input, principal: call.principal }
    const cancel = () => this.#channel.notify('admin.cancel', encode({ json: { call: id } }))
    this.#adminCalls.set(id, call)
    call.signal.addEventListener('abort', cancel)
    try {
      const reply = await this.#channel.call<Result<unknown, AdminRefusal>>(
        'admin.call',
        encode({ json }),
      )
      const detail = `The connection to the service ${this.service} was lost during the call.`
      return reply?.json ?? err({ kind: 'outcome-unknown', detail })
    } finally {
      call.signal.removeEventListener('abort', cancel)
      this.#adminCalls.delete(id)
    }
  }

  /** Tells the process to queue new calls, and to disconnect once its calls have completed. */
  end(): void {
    this.#channel.end()
    this.#control.end()
  }

  close(): void {
    this.#channel.close()
  }

  #ownHandlers(): Handlers<'feed.' | 'token.' | 'load.' | 'audit.' | 'admin.' | 'methods.'> {
    const { feed, deletionClock, audit } = this.#parts
    return {
      'feed.subscribe': async () => {
        this.#feed ??= new FeedSender(this.#channel, feed, this.service, deletionClock)
      },
      'feed.report': async (report) => void feed.report(this.service, report),
      'token.verify': async ({ token }) => ({ json: await this.#verify(token) }),
      'load.report': async ({ figures }) => {
        this.load = { figures, atMs: performance.now() }
      },
      'audit.purge': async ({ subject, detail }) => {
        audit.enqueue({ by: `service:${this.service}`, action: 'purge', subject, detail })
        return { json: ok(undefined) }
      },
      'methods.ready': async ({ idempotent }) => {
        this.methods = new MethodCalls(this.#channel, idempotent)
      },
      'admin.ready': async () => {
        this.isAdminReady = true
        this.onAdminReady()
      },
      'admin.progress': async ({ call, event }) => void this.#adminCalls.get(call)?.progress(event),
      'admin.audit': async ({ call, subject, action }) => {
        await this.#adminCalls.get(call)?.audit(subject, action === undefined ? {} : { action })
        return { json: ok(undefined) }
      },
    }
  }

  async #verify(token: string): Promise<Replies['token.verify']> {
    const verified = await this.#parts.verifyToken(token)
    if (!verified.ok) {
      const { status, detail } = verified.error
      return status >= 500 ? unavailable(detail) : ok(undefined)
    }
    if (verified.value === undefined) return ok(undefined)
    const { principal, validUntilMs } = verified.value
    return ok({ principal, validUntilMs: Math.min(validUntilMs, Date.now() + TOKEN_CACHE_MS_MAX) })
  }

  async #serve(method: string, message: Incoming, sizeBytes: number) {
    const hasReply = Object.hasOwn(METHODS, method)
    const traits: MethodTraits = hasReply ? METHODS[method as Method] : {}
    const costBytes = hasReply ? costOf(traits, sizeBytes) : 0
    const exceedsWindow = this.#inFlightBytes + costBytes > WINDOW_BYTES
    if (exceedsWindow || this.#channel.unsentBytes > UNSENT_BYTES_MAX) {
      this.#parts.log.warn({ service: this.service }, WINDOW_EXCEEDED)
      this.close()
      return undefined
    }
    this.#inFlightBytes += costBytes
    try {
      return await this.#dispatch(method, message)
    } catch (cause) {
      // An invalid request needs no log entry if the reply reports it to the caller.
      const isReportedAsInvalid = hasReply && cause instanceof AssertionError
      if (!isReportedAsInvalid) {
        const fields = { service: this.service, method, reason: errorMessage(cause) }
        this.#parts.log.warn(fields, 'a request from a service failed')
      }
      throw cause
    } finally {
      this.#inFlightBytes -= costBytes
    }
  }

  #dispatch(method: string, { json, bytes }: Incoming): Promise<Outgoing | undefined> {
    assert(Object.hasOwn(REQUESTS, method), `this node has no method ${method}`)
    const { data, error } = REQUESTS[method as RequestName].safeParse(json)
    const [issue] = error?.issues ?? []
    assert(issue === undefined, `${method}: ${issue?.path.join('.')}: ${issue?.message}`)
    return this.#handlers[method as RequestName](data as never, bytes)
  }

  #release(): void {
    this.#feed?.close()
    this.#blobs.close()
    this.#control.end()
    this.#closed.resolve()
  }
}

const WINDOW_EXCEEDED =
  'a service sent more concurrent requests than allowed: closing its connection'

import type { IncomingMessage, ServerResponse } from 'node:http'
import type { DistributedMap, ServiceBlobs, SliceContext } from 'aether/slice'
import type { JavaLibrary } from '../base/java-library.ts'
import type { JobStatus } from '../base/jobs.ts'
import type { AuditRecorder } from './audit.ts'
import type { Hosting } from './hosting.ts'
import type { Principal } from './principal.ts'
import type { Problem } from './problem.ts'
import type { Remotes } from './remotes.ts'
import type { RepositoryHost } from './repository.ts'

/**
 * The `SliceContext` of the service that runs inside the node. It has the same ports, but no
 * namespace, because its data predates namespaces. It serves HTTP on the node's own port.
 */
export type InlineContext = Pick<
  SliceContext,
  'identity' | 'clock' | 'deletionClock' | 'newRequestId' | 'control'
> &
  RepositoryHost & {
    /** The slice's settings, validated by its `settings` schema. Empty if it declares none. */
    readonly configuration: unknown
    readonly log: Log
    readonly metrics: Metrics
    readonly map: DistributedMap
    readonly blobs: Omit<ServiceBlobs, 'newReference'>
    readonly http: HttpMounts
    readonly remotes: Remotes
    readonly audit: AuditRecorder
    readonly hosting: Hosting
    readonly javaLibrary: JavaLibrary
  }

/** A structured logger. Fields are logged verbatim, so never pass a secret. */
export type Log = {
  info(fields: LogFields, message: string): void
  warn(fields: LogFields, message: string): void
  error(fields: LogFields, message: string): void
}

export type LogFields = Readonly<Record<string, unknown>>

/** A registry of Prometheus metrics. Each metric name belongs to one slice. */
export type Metrics = {
  counter<Label extends string>(
    name: string,
    help: string,
    labels: readonly Label[],
  ): (labels: Readonly<Record<Label, string>>, by?: number) => void
  /** Registers a gauge. `collect` is called on each scrape. */
  gauge<Label extends string>(
    name: string,
    help: string,
    labels: readonly Label[],
    collect: () => Promise<readonly { labels: Record<Label, string>; value: number }[]>,
  ): void
  /** Like `gauge`, but for a value that only increases. */
  readonly total: Metrics['gauge']
  /** Publishes the status of the slice's background jobs. */
  jobs(statuses: () => readonly JobStatus[]): void
}

export type HttpMounts = {
  /**
   * Routes every request whose raw target begins with `prefix` (`/name/`) to `handler`, until the
   * slice stops. Throws if another slice has mounted the prefix.
   */
  mount(prefix: string, handler: HttpHandler): void
}

/**
 * Handles one request to completion. It gets Node's raw request and response, because wrapping them
 * halves the throughput. If it rejects, the node responds with 500, or closes the connection if the
 * headers were already sent.
 */
export type HttpHandler = (exchange: Exchange) => Promise<void> | void

export type Exchange = {
  readonly request: IncomingMessage
  readonly response: ServerResponse
  readonly principal: Principal
  readonly requestId: string
  /** The client's address, resolved through trusted proxies. */
  readonly clientAddress: string
  /**
   * Responds to `Expect: 100-continue`, after which the client sends the body. Call it after all
   * checks that do not need the body, and before reading the body.
   */
  acceptBody(): void
  /**
   * Responds with the problem, in a way that a client can read even while it is sending a body.
   * Must be called before any part of the response is sent.
   */
  refuse(problem: Problem, headers?: Readonly<Record<string, string>>): void
}

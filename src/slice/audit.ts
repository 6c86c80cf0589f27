import type { Unavailable } from '../base/port.ts'
import type { Result } from '../base/result.ts'

/** The audit log, as a service writes to it. Events about artifacts also trigger webhooks. */
export type AuditRecorder = {
  /** Resolves when the event is stored, or when that has failed once: then it is retried. */
  record(event: AuditEvent): Promise<void>
  /** For hot paths: stores the event with the next batch, within a fraction of a second. */
  enqueue(event: AuditEvent, stamp?: EventStamp): void
  /**
   * Tries to store all events so far. `dropped`: some event since the last call will never be
   * stored. Absent on nodes up to 0.4.0, which ignore stamps too.
   */
  confirm?(): Promise<'stored' | 'pending' | 'dropped'>
  /** Reads the events of all nodes in pages, newest first. Absent on nodes up to 0.5.0. */
  eventsSince?(sinceMs: number): AsyncIterable<Result<readonly AuditEvent[], Unavailable>>
}

/** Identifies an event. Enqueued twice, it has one entry in the log, and one `webhook-id`. */
export type EventStamp = {
  readonly timeMs: number
  /** Names one run of a process, whose events `sequence` counts. */
  readonly source: string
  readonly sequence: number
}

/** A change that has been made. It must not contain secrets. */
export type AuditEvent = {
  /** The name of the principal, or of the scheduled job, such as `clean-up`. */
  readonly by: string
  /** The client's address; absent for what the server does by itself. */
  readonly from?: string | undefined
  /** A verb, such as `deploy`, `apply` or `delete`. */
  readonly action: string
  /** The changed object, such as `blueprint shop` or `releases/com/acme/app/1.0`. */
  readonly subject: string
  readonly detail?: string | undefined
  readonly artifact?: ArtifactChange | undefined
  /** Only for webhooks; the log does not keep it. */
  readonly alert?: AdvisoryAlert | undefined
}

/** A new advisory, and what it hits. */
export type AdvisoryAlert = {
  readonly advisory: { readonly id: string; readonly severity: string }
  readonly running: readonly (AlertHit & { readonly blueprint: string; readonly slice: string })[]
  /** Each affected release of the last 30 days. */
  readonly released: readonly (AlertHit & { readonly repository: string })[]
}

type AlertHit = {
  /** These two are `g:a:v`: what has the library, and the library. */
  readonly artifact: string
  readonly component: string
  /** Only the name of a file says that it is the library. */
  readonly isProbable?: boolean | undefined
  readonly fixedIn?: string | undefined
}

/** A file or directory that has appeared in a hosted repository, or has left it. */
export type ArtifactChange = {
  readonly change: 'deployed' | 'deleted'
  readonly repository: string
  readonly path: string
  /** The coordinates, as far as they are known. */
  readonly groupId?: string | undefined
  readonly artifactId?: string | undefined
  readonly version?: string | undefined
  readonly classifier?: string | undefined
  readonly extension?: string | undefined
  /** The digest of a deployed file. */
  readonly sha256?: string | undefined
  readonly sizeBytes?: number | undefined
}

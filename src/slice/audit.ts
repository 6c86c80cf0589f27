import type { Unavailable } from '../base/port.ts'
import type { Result } from '../base/result.ts'

/**
 * A service's access to the audit log. Events with an `artifact` or `alert` also trigger webhooks.
 */
export type AuditRecorder = {
  /** Stores the event. Also resolves if the first attempt fails; the event is then retried. */
  record(event: AuditEvent): Promise<void>
  /**
   * Queues the event for the next batch, which is normally stored within a second. Use it on hot
   * paths.
   */
  enqueue(event: AuditEvent, stamp?: EventStamp): void
  /**
   * Tries to store all queued events. Returns `dropped` if an event queued since the previous call
   * will never be stored.
   */
  confirm(): Promise<'stored' | 'pending' | 'dropped'>
  /** Reads the events of all nodes in pages, newest first. */
  eventsSince(sinceMs: number): AsyncIterable<Result<readonly AuditEvent[], Unavailable>>
}

/** The identity of an event. An event enqueued twice gets one log entry and one `webhook-id`. */
export type EventStamp = {
  readonly timeMs: number
  /** Identifies one run of a process. `sequence` numbers the events of that run. */
  readonly source: string
  readonly sequence: number
}

/** A completed change. It must not contain secrets. */
export type AuditEvent = {
  /** The name of the principal, or of the scheduled job, such as `clean-up`. */
  readonly by: string
  /** The client's address. Absent for actions that the server initiates. */
  readonly from?: string | undefined
  /** A verb, such as `deploy`, `apply` or `delete`. */
  readonly action: string
  /** The changed object, such as `blueprint shop` or `releases/com/acme/app/1.0`. */
  readonly subject: string
  readonly detail?: string | undefined
  readonly artifact?: ArtifactChange | undefined
  /** Sent to webhooks, but not stored in the log. */
  readonly alert?: AdvisoryAlert | undefined
}

/** A new advisory, and the running jars and releases that it affects. */
export type AdvisoryAlert = {
  readonly advisory: { readonly id: string; readonly severity: string }
  readonly running: readonly (AlertHit & { readonly blueprint: string; readonly slice: string })[]
  /** The affected releases of the last 30 days. */
  readonly released: readonly (AlertHit & { readonly repository: string })[]
}

type AlertHit = {
  /** Coordinates (`g:a:v`) of the artifact that contains the vulnerable library. */
  readonly artifact: string
  /** Coordinates of the vulnerable library. */
  readonly component: string
  /** True if the library was identified only by a file name. */
  readonly isProbable?: boolean | undefined
  readonly fixedIn?: string | undefined
}

/** A file or directory that was added to or removed from a hosted repository. */
export type ArtifactChange = {
  readonly change: 'deployed' | 'deleted'
  readonly repository: string
  readonly path: string
  /** The Maven coordinates, where known. */
  readonly groupId?: string | undefined
  readonly artifactId?: string | undefined
  readonly version?: string | undefined
  readonly classifier?: string | undefined
  readonly extension?: string | undefined
  /** The digest of a deployed file. */
  readonly sha256?: string | undefined
  readonly sizeBytes?: number | undefined
}

/** What the node sends to a service. Values and pieces of blobs follow as the message's bytes. */
import type { TimeReading } from '../../base/deletion-clock.ts'
import type {
  BlobStore,
  ControlChange,
  ControlStore,
  Corrupt,
  MapSpace,
  Missing,
  Revision,
  Unavailable,
  Version,
} from '../../base/port.ts'
import type { Result } from '../../base/result.ts'
import type { Principal } from '../index.ts'

type Of<F extends (...input: never) => unknown> = Awaited<ReturnType<F>>

type EntryHead = { readonly version: Version; readonly sizeBytes: number }

type Page = {
  readonly entries: readonly (EntryHead & { readonly sortKey: string })[]
  readonly next: string | undefined
  readonly version: Version
}

/** All changes up to `revision`, which moves on with writes of other keys too. */
type Changes = { readonly changes: readonly ControlChange[]; readonly revision: Revision }

/** `createPrincipal` restores its `may`. */
export type SentPrincipal = Omit<Principal, 'may'>

export type Replies = {
  'map.get': Result<EntryHead | undefined, Unavailable>
  'map.scan': Result<Page, Unavailable>
  'map.version': Of<MapSpace['version']>
  'map.write': Of<MapSpace['write']>
  'blob.put': Of<BlobStore['put']>
  'blob.partial': Result<void, never>
  'blob.retain': Of<BlobStore['retain']>
  'blob.release': Of<BlobStore['release']>
  'blob.stat': Of<BlobStore['stat']>
  /** Where the range ends. */
  'blob.open': Result<number, Missing | Corrupt | Unavailable>
  'blob.read': Result<void, Missing | Corrupt | Unavailable>
  'control.get': Of<ControlStore['get']>
  'control.list': Of<ControlStore['list']>
  'control.write': Of<ControlStore['write']>
  'control.revision': Result<Revision, never>
  'control.changes': Result<Changes, Unavailable>
  'token.verify': Result<
    { principal: SentPrincipal; validUntilMs: number } | undefined,
    Unavailable
  >
  'audit.purge': Result<void, never>
  'admin.audit': Result<void, never>
}

/**
 * The call `feed.update`. Of the view's `fields`, those that are not in `changed` are as before.
 */
export type FeedUpdate = {
  readonly fields: readonly string[]
  readonly changed: Readonly<Record<string, unknown>>
  /** Absent from nodes up to 0.3.0. */
  readonly time?: TimeReading
}

/** The call `admin.call`. */
export type AdminRequest = {
  /** Names it in `admin.cancel`, `admin.progress` and `admin.audit`. */
  readonly call: number
  readonly method: string
  readonly input: unknown
  readonly principal: SentPrincipal
}

/** `methods.call`: a call of a blueprint, which the node has authenticated. */
export type MethodRequest = {
  readonly blueprint: string
  readonly method: string
  /** JSON, or empty. The node does not parse it. */
  readonly input: string
  readonly waitMs: number
}

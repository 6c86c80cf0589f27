/**
 * Messages from the node to a service. Values and blob pieces follow as the message's raw bytes.
 */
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

type ResultOf<F extends (...input: never) => unknown> = Awaited<ReturnType<F>>

type EntryHead = { readonly version: Version; readonly sizeBytes: number }

type Page = {
  readonly entries: readonly (EntryHead & { readonly sortKey: string })[]
  readonly next: string | undefined
  readonly version: Version
}

/** All changes up to `revision`. Writes to other keys advance the revision too. */
type Changes = { readonly changes: readonly ControlChange[]; readonly revision: Revision }

/** A principal in serialized form. `createPrincipal` restores its `may` method. */
export type SentPrincipal = Omit<Principal, 'may'>

export type Replies = {
  'map.get': Result<EntryHead | undefined, Unavailable>
  'map.scan': Result<Page, Unavailable>
  'map.version': ResultOf<MapSpace['version']>
  'map.write': ResultOf<MapSpace['write']>
  'blob.put': ResultOf<BlobStore['put']>
  'blob.partial': Result<void, never>
  'blob.retain': ResultOf<BlobStore['retain']>
  'blob.release': ResultOf<BlobStore['release']>
  'blob.stat': ResultOf<BlobStore['stat']>
  /** The end offset of the opened range. */
  'blob.open': Result<number, Missing | Corrupt | Unavailable>
  'blob.read': Result<void, Missing | Corrupt | Unavailable>
  'control.get': ResultOf<ControlStore['get']>
  'control.list': ResultOf<ControlStore['list']>
  'control.write': ResultOf<ControlStore['write']>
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
 * The payload of `feed.update`. `fields` lists all fields of the view, and `changed` has the values
 * that differ from the previous update.
 */
export type FeedUpdate = {
  readonly fields: readonly string[]
  readonly changed: Readonly<Record<string, unknown>>
  readonly time?: TimeReading
}

/** The payload of `admin.call`. */
export type AdminRequest = {
  /** The call id, used in `admin.cancel`, `admin.progress` and `admin.audit`. */
  readonly call: number
  readonly method: string
  readonly input: unknown
  readonly principal: SentPrincipal
}

/** The payload of `methods.call`: a call from a blueprint that the node has authenticated. */
export type MethodRequest = {
  readonly blueprint: string
  readonly method: string
  /** JSON, or empty. The node does not parse it. */
  readonly input: string
  readonly waitMs: number
}

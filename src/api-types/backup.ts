/**
 * The HTTP routes for `BackupSource` and `RestoreTarget`. The client reads and writes the backup
 * files itself, so no request names a path on the node.
 */
import * as z from 'zod/mini'
import {
  BACKUP_ID,
  CHUNK_BYTES_MAX,
  ControlRecord,
  GROUPS,
  Reference,
  Sha256,
} from '../backup/index.ts'
import { utf8 } from '../base/bytes.ts'
import { CONTROL_VALUE_BYTES_MAX } from '../base/cluster-limits.ts'
import { KEY_BYTES_MAX } from '../base/port.ts'
import { BYTES, endpoint } from './endpoint.ts'

/**
 * Body size limit for a blob list with its references, or for the whole control state. Nodes hold
 * these bodies in memory.
 */
const JSON_BYTES_MAX = 64 * 1_024 * 1_024

const Count = z.pipe(z.string().check(z.regex(/^\d{1,15}$/)), z.transform(Number))
const RestoreQuery = z.object({ backup: z.string().check(z.regex(BACKUP_ID)) })
const EmptyObject = z.object({})

/**
 * Options shared by the steps of a backup or restore that are not audited. `readControl` and
 * `beginRestore` write the audit entries.
 */
const STEP = { right: 'administer', audit: false } as const

export const copyData = endpoint({
  ...STEP,
  method: 'PUT',
  path: '/backup/data',
  summary:
    'Copy the data directories and persistent caches for a backup. Repeat the request with the same `run` until it is done',
  query: z.object({ run: z.uuid() }),
  response: z.object({ isDone: z.boolean(), excluded: z.optional(z.array(z.string())) }),
})

export const beginBackup = endpoint({
  ...STEP,
  method: 'POST',
  path: '/backup/lease',
  summary: 'Pause the deletion of blobs for five minutes',
  response: z.object({
    lease: z.string(),
    origin: z.string(),
    aetherVersion: z.string(),
    nowMs: z.optional(z.number()),
    lastPartitions: z.optional(z.array(z.number())),
    /** Always true. Without it, the command line of 0.12.0 would not encrypt users. */
    encryptsUsers: z.optional(z.boolean()),
  }),
})

export const renewBackup = endpoint({
  ...STEP,
  method: 'PUT',
  path: '/backup/lease',
  summary: 'Keep blob deletion paused',
  query: z.object({ lease: z.uuid() }),
  response: z.object({ isHeld: z.boolean() }),
})

export const endBackup = endpoint({
  ...STEP,
  method: 'DELETE',
  path: '/backup/lease',
  summary: 'Resume blob deletion. If `createdMs` is set, also record the backup as complete',
  query: z.object({ lease: z.uuid(), createdMs: z.optional(Count) }),
  response: EmptyObject,
})

export const readControl = endpoint({
  method: 'GET',
  path: '/backup/control',
  summary: 'Get the control state, including plaintext secrets',
  right: 'administer',
  audit: { action: 'backup' },
  response: z.object({ control: z.array(ControlRecord) }),
})

export const readCursors = endpoint({
  ...STEP,
  method: 'GET',
  path: '/backup/cursors',
  summary: "Get each partition's cursor, which changes when its entries change",
  response: z.object({ cursors: z.array(z.string()) }),
})

export const readPage = endpoint({
  ...STEP,
  method: 'GET',
  path: '/backup/page',
  summary:
    'Get one page of entries from a partition. The response starts with a length-prefixed JSON header (`cursor`, `isUpdate`, `next`)',
  query: z.object({
    group: z.enum(GROUPS),
    partition: Count,
    since: z.optional(z.string().check(z.maxLength(64))),
    after: z.optional(z.string().check(z.regex(/^[0-9a-f-]{36}\.[0-9a-f]{1,8400}$/))),
    /** Lists damaged entries in the response header. Without this, they fail the request. */
    damage: z.optional(z.literal('list')),
    /**
     * Allows deletions in an update. Without this, a deletion causes all entries to be returned.
     */
    deletions: z.optional(z.literal('list')),
  }),
  response: BYTES,
})

export const readBlob = endpoint({
  ...STEP,
  method: 'GET',
  path: '/backup/blob',
  summary: 'Get up to 4 MiB of a blob; the response is empty if the data is damaged',
  query: z.object({ digest: Sha256, start: Count, size: Count.check(z.lte(CHUNK_BYTES_MAX)) }),
  response: BYTES,
})

export const beginRestore = endpoint({
  method: 'PUT',
  path: '/backup/restore',
  summary: 'Start or resume a restore; requires an empty server',
  right: 'administer',
  audit: { action: 'restore', subject: 'backup {backup}' },
  query: RestoreQuery,
  response: EmptyObject,
})

export const restoreReferences = endpoint({
  ...STEP,
  method: 'PUT',
  path: '/backup/restore/references',
  summary:
    'Restore the references of each stored blob. The response lists the digests of blobs that the server does not have',
  query: RestoreQuery,
  body: z.object({
    blobs: z.array(
      z.object({ digest: Sha256, references: z.array(Reference).check(z.minLength(1)) }),
    ),
  }),
  bodyBytesMax: JSON_BYTES_MAX,
  response: z.object({ missing: z.array(Sha256) }),
})

export const restoreBlob = endpoint({
  ...STEP,
  method: 'PUT',
  path: '/backup/restore/blob',
  summary: 'Restore a blob',
  query: z.extend(RestoreQuery, { digest: Sha256, reference: Reference }),
  body: BYTES,
  response: EmptyObject,
})

export const restoreEntries = endpoint({
  ...STEP,
  method: 'PUT',
  path: '/backup/restore/entries',
  summary: 'Restore one batch of records from a backup',
  query: RestoreQuery,
  body: BYTES,
  response: EmptyObject,
})

export const finishRestore = endpoint({
  ...STEP,
  method: 'PUT',
  path: '/backup/restore/control',
  summary: 'Restore the control state, which completes the restore',
  query: RestoreQuery,
  body: z.object({ control: z.array(ControlRecord.refine(fitsControlState)) }),
  bodyBytesMax: JSON_BYTES_MAX,
  response: z.object({
    renamedTokens: z.array(z.object({ from: z.string(), to: z.string() })),
    isSchedulePaused: z.optional(z.boolean()),
    isHeld: z.optional(z.boolean()),
  }),
})

export const takeOver = endpoint({
  method: 'DELETE',
  path: '/backup/hold',
  summary: 'Let a restored server run applications, send webhooks and order certificates',
  right: 'administer',
  audit: { action: 'take-over' },
  response: z.object({ wasHeld: z.boolean() }),
})

function fitsControlState({ key, value }: ControlRecord): boolean {
  const fits = (text: string, max: number) => text.isWellFormed() && utf8(text).length <= max
  return fits(key, KEY_BYTES_MAX) && fits(value, CONTROL_VALUE_BYTES_MAX)
}

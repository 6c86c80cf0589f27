/** The table of contents of a backup, as specified in `docs/reference/details/backup-format.md`. */

import * as z from 'zod'
import { sha256Hex } from '../base/hash.ts'
import { type Digest, isDigest } from '../base/ids.ts'
import { parseJson } from '../base/json.ts'
import { err, ok, type Result } from '../base/result.ts'

/**
 * Backup format versions. Add a version for any change that older releases would restore
 * incorrectly.
 */
export const FORMATS = { withoutDeletions: 1, withDeletions: 2, withEncryptedUsers: 3 } as const

/**
 * Section groups, in the order in which a backup reads them. The server writes a record's directory
 * entry and blob before the record itself, so both are already stored when their groups are read.
 */
export const GROUPS = ['records', 'directories', 'blobs'] as const

export type Group = (typeof GROUPS)[number]

export const Sha256 = z.custom<Digest>((value) => typeof value === 'string' && isDigest(value))

/**
 * Value of a section's `updates` at which the section is read in full again, even if it has not
 * changed since. That read drops all deleted and replaced values.
 */
export const UPDATES_MAX = 16

const Section = z.object({
  partition: z.int().nonnegative(),
  /** Opaque server token that identifies the partition state that was read. */
  cursor: z.string(),
  pages: z.array(Sha256).readonly(),
  /**
   * Number of backups in a row, including this one, whose pages may contain deleted or replaced
   * values: they have an update (a page of changes), or a reused page with such a value.
   */
  updates: z.int().nonnegative(),
  sizeBytes: z.int().nonnegative(),
})

/** A snapshot of the entries of one group in one partition. */
export type Section = z.output<typeof Section>

const Sections = z.array(Section).readonly()

/** The latest time that a `Date` can represent. */
const TIME_MS_MAX = 8.64e15

const Contents = z.object({
  format: z.literal(Object.values(FORMATS)),
  /** Start time of the backup. It contains every write that was acknowledged before this time. */
  createdMs: z.int().nonnegative().max(TIME_MS_MAX),
  aetherVersion: z.string(),
  /** Id of the installation. A restored server inherits it. */
  origin: z.string(),
  keyId: z.string(),
  /** Total size of the backup's pages and chunks. */
  sizeBytes: z.int().nonnegative(),
  sections: z.object({ records: Sections, directories: Sections, blobs: Sections }),
  /** Blobs that were damaged on the server. Some of their chunks are missing from the backup. */
  unreadableBlobs: z.array(Sha256).readonly(),
  /** Small files and other records that were damaged on the server, and are not in the backup. */
  unreadableRecords: z.array(z.string()).readonly().default([]),
  /** Persistent caches and data directories that the backup omits. Not stored up to 0.5.0. */
  excluded: z.array(z.string()).readonly().optional(),
  /** The encrypted control state, in Base64. */
  control: z.base64(),
})

export type Contents = z.output<typeof Contents>

/** A stored backup: its table of contents and its id. */
export type Backup = Contents & { readonly id: string }

/** Data that is missing from a backup because it was damaged on the server. */
export type Unreadable = Pick<Contents, 'unreadableBlobs' | 'unreadableRecords'>

export function countUnreadable({ unreadableBlobs, unreadableRecords }: Unreadable): number {
  return unreadableBlobs.length + unreadableRecords.length
}

/** One key of the control state. */
export const ControlRecord = z.object({ key: z.string(), value: z.string(), revision: z.int() })

export type ControlRecord = z.output<typeof ControlRecord>

/** Format of a backup id: a sortable timestamp, then the start of the contents file's SHA-256. */
export const BACKUP_ID = /^\d{8}T\d{9}Z-[0-9a-f]{12}$/

/**
 * Serializes a table of contents and derives its id. The id sorts after `lastId` even if the clock
 * is wrong, since the id order decides which backups are pruned and which backup is restored.
 */
export function encodeContents(
  contents: Contents,
  lastId?: string,
): { readonly id: string; readonly text: string } {
  const text = `${JSON.stringify(contents)}\n`
  const earliestMs = lastId === undefined ? 0 : parseIdTimeMs(lastId) + 1
  const timeMs = Math.max(contents.createdMs, earliestMs)
  const time = new Date(timeMs).toISOString().replace(/[-:.]/g, '')
  return { id: `${time}-${checksumOf(text)}`, text }
}

/** Parses a table of contents. Fails with `newer` if a later release wrote a newer format. */
export function decodeContents(id: string, text: string): Result<Backup, 'damaged' | 'newer'> {
  if (!id.endsWith(`-${checksumOf(text)}`)) return err('damaged')
  const json = parseJson(text)
  const parsed = Contents.safeParse(json)
  if (parsed.success) return ok({ ...parsed.data, id })
  const NewerFormat = z.object({ format: z.int().gt(FORMATS.withEncryptedUsers) })
  return err(NewerFormat.safeParse(json).success ? 'newer' : 'damaged')
}

/**
 * Returns the additional authenticated data for encrypting the control state. It lists the page
 * digests, so the key indirectly authenticates all pages and chunks of the backup.
 */
export function authenticatedText({ sections }: Pick<Contents, 'sections'>): string {
  const pagesOf = (group: Group) => sections[group].map(({ pages }) => pages)
  return JSON.stringify(GROUPS.map(pagesOf))
}

/** Returns the timestamp in a backup id, or 0 if it is not a valid date. */
function parseIdTimeMs(id: string): number {
  const parts = /^(\d{4})(\d\d)(\d\dT\d\d)(\d\d)(\d\d)(\d{3})Z.*/
  return Date.parse(id.replace(parts, '$1-$2-$3:$4:$5.$6Z')) || 0
}

function checksumOf(text: string): string {
  return sha256Hex(text).slice(0, 12)
}

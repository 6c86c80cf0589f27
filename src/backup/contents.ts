/** The table of contents of one backup, as `docs/extend/backup-format.md` specifies it. */

import * as z from 'zod'
import { sha256Hex } from '../base/hash.ts'
import { type Digest, isDigest } from '../base/ids.ts'
import { parseJson } from '../base/json.ts'
import { err, ok, type Result } from '../base/result.ts'

/** A new format is needed when a backup gets something that earlier programs would restore wrongly. */
export const FORMATS = { withoutDeletions: 1, withDeletions: 2 } as const

/**
 * The groups of sections, in the order in which a backup reads them. A record's directory and blob
 * are written before the record, so whatever a record in the backup needs is read after it.
 */
export const GROUPS = ['records', 'directories', 'blobs'] as const

export type Group = (typeof GROUPS)[number]

export const Sha256 = z.custom<Digest>((given) => typeof given === 'string' && isDigest(given))

const Section = z.object({
  partition: z.int().nonnegative(),
  /** Names the state of the partition that was read; only the server understands it. */
  cursor: z.string(),
  pages: z.array(Sha256).readonly(),
  /** The number of backups since an update was first appended to the pages; 0 without updates. */
  updates: z.int().nonnegative(),
  sizeBytes: z.int().nonnegative(),
})

/** The entries of one group in one partition, at one moment. */
export type Section = z.output<typeof Section>

const Sections = z.array(Section).readonly()

const Contents = z.object({
  format: z.literal(Object.values(FORMATS)),
  /** When the backup began: it has everything that was acknowledged before. */
  createdMs: z.int().nonnegative().max(8.64e15),
  aetherVersion: z.string(),
  /** Names the installation. A restore passes it on. */
  origin: z.string(),
  keyId: z.string(),
  /** The size of all its pages and chunks. */
  sizeBytes: z.int().nonnegative(),
  sections: z.object({ records: Sections, directories: Sections, blobs: Sections }),
  /** Blobs that were damaged on the server, so that the backup lacks chunks of them. */
  unreadableBlobs: z.array(Sha256).readonly(),
  /** Small files and other records that were damaged there, so that the backup lacks them. */
  unreadableRecords: z.array(z.string()).readonly().default([]),
  /** The persistent caches and data directories that it leaves out. Absent up to 0.5.0. */
  excluded: z.array(z.string()).readonly().optional(),
  /** The control state, encrypted, in Base64. */
  control: z.base64(),
})

export type Contents = z.output<typeof Contents>

/** A backup in a directory. */
export type Backup = Contents & { readonly id: string }

/** What a backup lacks, since it was damaged on the server. */
export type Unreadable = Pick<Contents, 'unreadableBlobs' | 'unreadableRecords'>

export function countUnreadable({ unreadableBlobs, unreadableRecords }: Unreadable): number {
  return unreadableBlobs.length + unreadableRecords.length
}

/** One key of the control state. */
export const ControlRecord = z.object({ key: z.string(), value: z.string(), revision: z.int() })

export type ControlRecord = z.output<typeof ControlRecord>

/** The time, so that ids sort by it, and the beginning of the file's SHA-256. */
export const BACKUP_ID = /^\d{8}T\d{9}Z-[0-9a-f]{12}$/

/**
 * The id sorts after `lastId` whatever the clock says, since the order of the ids decides which
 * backups are pruned, and which one is restored.
 */
export function encodeContents(
  contents: Contents,
  lastId?: string,
): { readonly id: string; readonly text: string } {
  const text = `${JSON.stringify(contents)}\n`
  const timeMs = Math.max(contents.createdMs, lastId === undefined ? 0 : timeOf(lastId) + 1)
  const time = new Date(timeMs).toISOString().replace(/[-:.]/g, '')
  return { id: `${time}-${checksumOf(text)}`, text }
}

/** `newer`: a later Aether wrote it in another format. */
export function decodeContents(id: string, text: string): Result<Backup, 'damaged' | 'newer'> {
  if (!id.endsWith(`-${checksumOf(text)}`)) return err('damaged')
  const json = parseJson(text)
  const parsed = Contents.safeParse(json)
  if (parsed.success) return ok({ ...parsed.data, id })
  const Newer = z.object({ format: z.int().gt(FORMATS.withDeletions) })
  return err(Newer.safeParse(json).success ? 'newer' : 'damaged')
}

/** What the key vouches for besides the control state: through their digests, all other data. */
export function authenticatedText({ sections }: Pick<Contents, 'sections'>): string {
  const pagesOf = (group: Group) => sections[group].map(({ pages }) => pages)
  return JSON.stringify(GROUPS.map(pagesOf))
}

function timeOf(id: string): number {
  const parts = /^(\d{4})(\d\d)(\d\dT\d\d)(\d\d)(\d\d)(\d{3})Z.*/
  return Date.parse(id.replace(parts, '$1-$2-$3:$4:$5.$6Z')) || 0
}

function checksumOf(text: string): string {
  return sha256Hex(text).slice(0, 12)
}

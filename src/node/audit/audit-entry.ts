/**
 * Audit log entries and their keys in the map. Does no I/O.
 *
 *     space      partition key     sort key
 *     audit      2026-12           <TIME_MS_MAX - time> <id>     newest first
 *     platform   audit 2026-12     <time> <id>                   stored by 0.2.0
 */

import { concernsRepository } from '../../api-types/audit.ts'
import { normalizeUserName } from '../../base/user-name.ts'
import type { AuditEvent } from '../../slice/index.ts'

export type AuditEntry = AuditEvent & {
  readonly timeMs: number
  /** Client address. Empty for actions that the server initiates. */
  readonly from: string
}

/** Filter for audit entries. All given fields must match. */
export type AuditFilter = {
  /** A token or user name. The prefix `token:` or `user:` is optional, and excludes the other. */
  readonly by?: string | undefined
  /** Like `by`, but also matches any part of a name, in any case. */
  readonly byText?: string | undefined
  /** Also matches a longer action with these first words, such as `apply as a canary`. */
  readonly action?: string | undefined
  /** Case-insensitive substring of the subject, the detail or the artifact's coordinates. */
  readonly subject?: string | undefined
  readonly repository?: string | undefined
}

/** Retention in months: a full year plus the current month. */
export const MONTHS_KEPT = 13

/**
 * Length limit for the subject and the detail, which can contain request input. Repository paths
 * have up to 1,024 bytes.
 */
const TEXT_LENGTH_MAX = 2_000

const TIME_DIGITS = 15
const TIME_MS_MAX = 10 ** TIME_DIGITS - 1

export function entryOf(event: AuditEvent, timeMs: number): AuditEntry {
  const { by, from = '', action, subject, detail, artifact } = event
  return {
    timeMs,
    by,
    from,
    action,
    subject: subject.slice(0, TEXT_LENGTH_MAX),
    detail: detail?.slice(0, TEXT_LENGTH_MAX),
    artifact,
  }
}

export function matches(entry: AuditEntry, filter: AuditFilter): boolean {
  const { by, byText, action, subject, repository } = filter
  if (repository !== undefined && !concernsRepository(entry, repository)) return false
  if (by !== undefined && !isBy(entry, by)) return false
  if (byText !== undefined && !isBy(entry, byText) && !contains(entry.by, byText)) return false
  if (action !== undefined && !`${entry.action} `.startsWith(`${action} `)) return false
  if (subject === undefined) return true
  const { groupId, artifactId, version } = entry.artifact ?? {}
  const coordinates = [groupId, artifactId, version].filter((part) => part !== undefined).join(':')
  return [entry.subject, entry.detail ?? '', coordinates].some((text) => contains(text, subject))
}

function contains(text: string, part: string): boolean {
  return text.toLowerCase().includes(part.toLowerCase())
}

function isBy({ by }: AuditEntry, name: string): boolean {
  return (
    by === name ||
    `token:${by}` === name ||
    by === `user:${normalizeUserName(name.replace(/^user:/, ''))}`
  )
}

/** Returns a key that sorts older entries first. */
export function ascendingKey(timeMs: number, id = ''): string {
  return `${String(timeMs).padStart(TIME_DIGITS, '0')} ${id}`
}

/**
 * Returns a key that sorts newer entries first. Without an id, it precedes all entries of that
 * millisecond.
 */
export function descendingKey(timeMs: number, id = ''): string {
  return ascendingKey(TIME_MS_MAX - timeMs, id)
}

/** Converts an ascending key to a descending key, or the reverse. */
export function invertKey(key: string): string {
  const id = key.slice(TIME_DIGITS + 1)
  return descendingKey(timeOfKey(key), id)
}

/** Returns the time in an ascending key. */
export function timeOfKey(key: string): number {
  return Number(key.slice(0, TIME_DIGITS))
}

/** Returns the UTC month, such as `2026-12`, that is `monthsAgo` months before `timeMs`. */
export function monthOf(timeMs: number, monthsAgo = 0): string {
  const date = new Date(timeMs)
  const monthStartMs = Date.UTC(date.getUTCFullYear(), date.getUTCMonth() - monthsAgo)
  return new Date(monthStartMs).toISOString().slice(0, 'YYYY-MM'.length)
}

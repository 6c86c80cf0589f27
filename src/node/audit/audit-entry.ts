/**
 * Entries of the audit log and their keys in the map. Pure.
 *
 *     space      partition key     sort key
 *     audit      2026-12           <TIME_MS_MAX - time> <id>     newest first
 *     platform   audit 2026-12     <time> <id>                   while 0.2.0 is a member
 */
import { concernsRepository } from '../../api-types/audit.ts'
import type { AuditEvent } from '../../slice/index.ts'

export type AuditEntry = AuditEvent & {
  readonly timeMs: number
  /** Empty for what the server does by itself. */
  readonly from: string
}

/** All given fields must match. */
export type AuditFilter = {
  readonly by?: string | undefined
  readonly action?: string | undefined
  /** A part of the subject, the detail or an artifact's coordinates, in any letter case. */
  readonly subject?: string | undefined
  readonly repository?: string | undefined
}

/** A year, and the month that has begun. */
export const MONTHS_KEPT = 13

/** Keeps an entry small, whatever a request has named. A repository's paths have 1,024 bytes. */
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
  const { by, action, subject, repository } = filter
  if (repository !== undefined && !concernsRepository(entry, repository)) return false
  if (by !== undefined && entry.by !== by) return false
  if (action !== undefined && entry.action !== action) return false
  if (subject === undefined) return true
  const { groupId, artifactId, version } = entry.artifact ?? {}
  const coordinates = [groupId, artifactId, version].filter((part) => part !== undefined).join(':')
  const wanted = subject.toLowerCase()
  return [entry.subject, entry.detail, coordinates].some((it) => it?.toLowerCase().includes(wanted))
}

/** Sorts older entries first. */
export function ascendingKey(timeMs: number, id = ''): string {
  return `${String(timeMs).padStart(TIME_DIGITS, '0')} ${id}`
}

/** Sorts newer entries first. Without an id it sorts before all entries of that millisecond. */
export function descendingKey(timeMs: number, id = ''): string {
  return ascendingKey(TIME_MS_MAX - timeMs, id)
}

/** The descending key of an ascending one, and the other way round. */
export function invertKey(key: string): string {
  return descendingKey(timeOfKey(key), key.slice(TIME_DIGITS + 1))
}

/** The time in an ascending key. */
export function timeOfKey(key: string): number {
  return Number(key.slice(0, TIME_DIGITS))
}

/** `2026-12`, in UTC; `back` months earlier. */
export function monthOf(timeMs: number, back = 0): string {
  const date = new Date(timeMs)
  const first = Date.UTC(date.getUTCFullYear(), date.getUTCMonth() - back)
  return new Date(first).toISOString().slice(0, 7)
}

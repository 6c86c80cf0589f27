import {
  DEPLOYED_BY_LENGTH_MAX,
  type FileHistory,
  HISTORY_HEADERS,
} from '../../../api-types/import.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { parseTimestamp } from '../../../base/timestamp.ts'
import type { Principal } from '../../../slice/index.ts'
import { forbidden, type Refusal, refusal } from '../../model/refusal.ts'

type Headers = Readonly<Record<string, string | readonly string[] | undefined>>

const TIME = /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(?:\.\d+)?(?:Z|[+-]\d\d:\d\d)$/

const USAGE =
  'Aether-Deployed must be a time such as 2019-03-01T12:00:00Z. Aether-Last-Download must be ' +
  'a time or "never". Aether-Deployed-By must be a percent-encoded name. Only Aether-Deployed is required.'

/**
 * Parses the history headers of an imported file. Returns undefined for an ordinary deploy. Only
 * administrators may send them, because the dates decide what cleanup rules delete.
 */
export function parseHistoryHeaders(
  headers: Headers,
  principal: Principal,
): Result<FileHistory | undefined, Refusal> {
  const deployed = headers[HISTORY_HEADERS.deployedMs]
  const by = headers[HISTORY_HEADERS.deployedBy]
  const downloaded = headers[HISTORY_HEADERS.downloadedMs]
  if (deployed === undefined && by === undefined && downloaded === undefined) return NO_HISTORY
  if (!principal.may('administer')) return err(forbidden({ action: 'administer' }))
  const deployedMs = parseTime(String(deployed))
  const downloadedMs = downloaded === undefined ? undefined : parseLastDownload(String(downloaded))
  const deployedBy = by === undefined ? undefined : parseName(String(by))
  if (Number.isNaN(deployedMs) || Number.isNaN(downloadedMs) || deployedBy === '') {
    return err(refusal('invalid', USAGE))
  }
  return ok({ deployedMs, deployedBy, downloadedMs })
}

const NO_HISTORY = ok(undefined)

/** Parses a time. Returns NaN if it is malformed, or not after the Unix epoch. */
function parseTime(text: string): number {
  const timeMs = TIME.test(text) ? parseTimestamp(text) : Number.NaN
  return timeMs > 0 ? timeMs : Number.NaN
}

function parseLastDownload(text: string): number {
  return text === 'never' ? 0 : parseTime(text)
}

/** Decodes a percent-encoded name. Returns '' if it is malformed, too long or not printable. */
function parseName(text: string): string {
  try {
    const name = decodeURIComponent(text)
    return name.length > DEPLOYED_BY_LENGTH_MAX || /\p{C}/u.test(name) ? '' : name
  } catch {
    return ''
  }
}

import { parseJsonObject } from '../../base/json.ts'

/**
 * Formats a node's JSON log line for humans: time of day, level (unless `info`), message and the
 * remaining fields. Other lines are passed through. Control characters are replaced with spaces.
 */
export function readableLine(line: string): string {
  return format(line).replace(/\p{Cc}/gu, ' ')
}

/**
 * Statuses that builds cause routinely: 401 before they send credentials, and 404 when probing for
 * files.
 */
const ORDINARY_STATUSES = [401, 404]

/** Startup messages to hide, because the startup banner already reports success. */
const START_MESSAGES = ['slice active', 'ready']

/**
 * Formats a log line, including its line break, for a node that runs in a terminal. Unless
 * `showsAll` is set, returns an empty string for startup messages and routine requests, which would
 * bury the startup banner.
 */
export function terminalLine(line: string, showsAll: boolean): string {
  const entry = parse(line)
  if (START_MESSAGES.includes(`${entry?.['msg']}`) && !showsAll) return ''
  if (entry?.['msg'] !== 'request') return `${readableLine(line.trimEnd())}\n`
  const { level, time, method, url, status, durationMs, principal } = entry
  const hasFailed = Number(status) >= 400 && !ORDINARY_STATUSES.includes(Number(status))
  if (!hasFailed && !showsAll) return ''
  const msg = `${method} ${url} ${status} (${Math.round(Number(durationMs))} ms, ${principal})`
  return `${readableLine(JSON.stringify({ level, time, msg }))}\n`
}

function format(line: string): string {
  const entry = parse(line)
  if (entry === undefined) return line
  const { level, time, msg, err, ...fields } = entry
  const timeOfDay = String(time).slice('YYYY-MM-DDT'.length, 'YYYY-MM-DDThh:mm:ss'.length)
  const words = [timeOfDay]
  if (level !== 'info') words.push(String(level).toUpperCase())
  words.push(String(msg))
  for (const [name, value] of Object.entries(fields)) words.push(`${name}=${textOf(value)}`)
  if (err !== undefined) {
    const { message } = err as { message?: unknown }
    words.push(`(${textOf(message ?? err)})`)
  }
  return words.join(' ')
}

function parse(line: string): Record<string, unknown> | undefined {
  if (!line.startsWith('{')) return undefined
  return parseJsonObject(line)
}

function textOf(value: unknown): string {
  return typeof value === 'string' ? value : JSON.stringify(value)
}

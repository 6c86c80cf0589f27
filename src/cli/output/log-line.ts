import { parseJsonObject } from '../../base/json.ts'

/**
 * A line of a node's log for people: time of day, level unless it is `info`, message, and the other
 * fields. A line that is no JSON stays the same. Control characters are removed.
 */
export function readableLine(line: string): string {
  return format(line).replace(/\p{Cc}/gu, ' ')
}

/** Builds cause these all the time: a challenge before credentials, and a probe for a file. */
const ORDINARY_STATUSES = [401, 404]

/** The greeting already says that the start has succeeded. */
const START_MESSAGES = ['slice active', 'ready']

/**
 * Formats a log line of a node that runs in a terminal, with its line break. Returns an empty text
 * for what would bury the greeting: ordinary requests, unless `showsAll`.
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
  const words = [String(time).slice(11, 19)]
  if (level !== 'info') words.push(String(level).toUpperCase())
  words.push(String(msg))
  for (const [name, value] of Object.entries(fields)) words.push(`${name}=${textOf(value)}`)
  if (err !== undefined) words.push(`(${textOf((err as { message?: unknown }).message ?? err)})`)
  return words.join(' ')
}

function parse(line: string): Record<string, unknown> | undefined {
  if (!line.startsWith('{')) return undefined
  return parseJsonObject(line)
}

function textOf(value: unknown): string {
  return typeof value === 'string' ? value : JSON.stringify(value)
}

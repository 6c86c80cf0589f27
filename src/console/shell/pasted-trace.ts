/**
 * Hands a pasted stack trace to its page. Messages may contain secrets, so the text stays in
 * memory, and the browser's history has only a key.
 */
import { navigate, useHistoryState } from 'wouter-preact/use-browser-location'
import { parseStackFrames } from '../../base/stack-frames.ts'
import { storedToken, watchToken } from '../api/stored-token.ts'
import { CONSOLE_PATH } from '../location.ts'

/** A trace has kilobytes. A log of this length blocks the page for about a second. */
export const TRACE_LENGTH_MAX = 10_000_000

const traces = new Map<unknown, string>()

watchToken(() => {
  if (storedToken() === undefined) traces.clear()
})

/** A text above the limit counts as a trace without being read, so that the page says why not. */
export function isTrace(text: string): boolean {
  return text.length > TRACE_LENGTH_MAX || parseStackFrames(text).length > 0
}

export function openTrace(text: string, { replace = false } = {}): void {
  const key = Date.now()
  traces.set(key, text)
  navigate(`${CONSOLE_PATH}/trace`, { state: key, replace })
}

/** Returns the trace of the current history entry. After a reload, there is none. */
export function usePastedTrace(): string | undefined {
  return traces.get(useHistoryState())
}

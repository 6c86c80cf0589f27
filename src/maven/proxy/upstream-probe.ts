/** Tests whether an upstream serves files at this moment. */
import { concat } from '../../base/bytes.ts'
import type { Result } from '../../base/result.ts'
import type { RemoteAnswer, RemoteFailure } from '../../slice/index.ts'
import { isErrorPage, START_BYTES } from './error-page.ts'
import { ABSENT, DENIED, isRateLimit } from './upstream-status.ts'

/** Sends a GET to the upstream, with further headers. */
export type Get = (
  path: string,
  headers?: Readonly<Record<string, string>>,
) => Promise<Result<RemoteAnswer, RemoteFailure>>

/** `unknown`: there is no file that could show it. */
export type ProbeOutcome = 'serves' | 'refuses' | 'fails' | 'unknown'

/**
 * Requests the beginning of files that the upstream is known to have, until it serves one. To
 * explain a `denial`, a file must come from the same server: the upstream may redirect to others.
 */
export async function probe(
  get: Get,
  known: readonly string[],
  denial?: RemoteAnswer,
): Promise<ProbeOutcome> {
  let outcome: ProbeOutcome = 'unknown'
  for (const path of known) {
    const answered = await get(path, { range: `bytes=0-${START_BYTES - 1}` })
    if (!answered.ok) return 'fails'
    const answer = answered.value
    if (answer.status === 200 || answer.status === 206) {
      const start = await startOf(answer.body, START_BYTES).catch(() => undefined)
      if (start === undefined || isErrorPage(path, start)) return 'fails'
      if (denial === undefined || serverOf(denial) === serverOf(answer)) return 'serves'
      continue
    }
    answer.discard()
    if (isRateLimit(answer)) return 'refuses'
    if (DENIED.has(answer.status)) outcome = 'refuses'
    else if (!ABSENT.has(answer.status) && answer.status !== EMPTY_FILE) return 'fails'
  }
  return outcome
}

/** The first `bytesMax` bytes of a body, which is closed if it has more. */
export async function startOf(
  body: AsyncIterable<Uint8Array>,
  bytesMax: number,
): Promise<Uint8Array> {
  const pieces: Uint8Array[] = []
  let sizeBytes = 0
  for await (const piece of body) {
    pieces.push(new Uint8Array(piece))
    sizeBytes += piece.length
    if (sizeBytes > bytesMax) break
  }
  return concat(pieces).subarray(0, bytesMax)
}

/** "Range not satisfiable". */
const EMPTY_FILE = 416

function serverOf({ redirectedTo }: RemoteAnswer): string | undefined {
  return redirectedTo && new URL(redirectedTo).origin
}

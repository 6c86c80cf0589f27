/** Requests the checksum files of an upstream that sends no checksum headers. */
import { err, ok, type Result } from '../../base/result.ts'
import { CHECKSUM_FILE_BYTES_MAX } from '../model/checksum.ts'
import type { ProxyRepository } from '../repositories/repository.ts'
import { allowsSkipping, isAmbiguous } from './classification.ts'
import { algorithmsOf, announcedSums } from './download-validation.ts'
import { readStart } from './explanation.ts'
import type { GuessedResponses } from './guessed-responses.ts'
import type { Exchange, RequestHeaders, UpstreamClient } from './upstream-client.ts'
import { type Get, type MissingStatus, probe } from './upstream-probe.ts'
import { causeOfResponse, failureWithoutResponse, type UpstreamFault } from './upstream-refusal.ts'

/**
 * Streak length from which a checksum file is requested concurrently with its file. The streak
 * counts the checksum files that were recently needed and found, so it stays short for an upstream
 * that sends checksum headers or is missing many files.
 */
const STREAK_MIN = 4

/**
 * Cap on the streak. A 404 subtracts `STREAK_MIN` instead of resetting the streak, so concurrent
 * requests continue after an occasional missing file.
 */
const STREAK_MAX = 3 * STREAK_MIN

/** The first bytes of a checksum file, or undefined if the upstream has none. */
export type ChecksumFile = Result<Uint8Array | undefined, UpstreamFault>

type FileRequest = {
  readonly path: string
  readonly headers: RequestHeaders
  readonly isArtifact?: boolean
}

export class ChecksumFiles {
  readonly #proxy: ProxyRepository
  readonly #client: UpstreamClient
  readonly #guesses: GuessedResponses
  readonly #missingStatus: () => MissingStatus
  #streak = 0

  constructor(
    proxy: ProxyRepository,
    client: UpstreamClient,
    guesses: GuessedResponses,
    missingStatus: () => MissingStatus,
  ) {
    this.#proxy = proxy
    this.#client = client
    this.#guesses = guesses
    this.#missingStatus = missingStatus
  }

  /** Reads the checksum file of a file that is arriving. */
  async read(request: FileRequest, extension: string): Promise<ChecksumFile> {
    const get: Get = (path, extraHeaders) =>
      this.#client.followUp(path, { ...request.headers, ...extraHeaders })
    const path = `${request.path}.${extension}`
    const exchange = await this.#guesses.takeOr(path, () => get(path))
    if (exchange.kind === 'found') this.#streak += 1
    else this.#shortenStreak(exchange)
    if (exchange.kind === 'not-found' || exchange.kind === 'excluded') return ok(undefined)
    if (exchange.kind === 'found') {
      return readStart(exchange.response.body, CHECKSUM_FILE_BYTES_MAX).then(
        (bytes) => ok(bytes),
        (error) => err(interruptionOf(path, error)),
      )
    }
    if (exchange.kind === 'paused') {
      const maySkip = !exchange.by.isDenied
      return err({ by: 'upstream', reason: exchange.reason, isSilent: false, maySkip })
    }
    if ('reason' in exchange) {
      const isSilent = exchange.kind === 'no-response'
      return err({ ...failureWithoutResponse(this.#proxy, exchange), by: 'upstream', isSilent })
    }
    const { response } = exchange
    const { status, explanation } = response
    if (exchange.kind === 'denied' && isAmbiguous(response)) {
      // A wrong "not found" here only loses an optional checksum, and never causes a 404 for a
      // client. It therefore needs less evidence than `classify` requires for the file itself.
      if (this.#proxy.notFoundStatuses?.includes(status)) return ok(undefined)
      const missingStatus = this.#missingStatus().knownFor(response)
      const mayBeMissing = missingStatus === undefined || missingStatus === status
      if (mayBeMissing && (await probe(get, [request.path])) === 'serves') return ok(undefined)
    }
    const reason = `it answers ${status} for ${path}`
    const maySkip = allowsSkipping(response)
    const cause = causeOfResponse(response)
    return err({ by: 'upstream', reason, cause, explanation, isSilent: false, maySkip })
  }

  /** Starts reading the `.sha1` in parallel with its file, if recent files have needed theirs. */
  readEarly(request: FileRequest): Promise<ChecksumFile> | undefined {
    if (!request.isArtifact || this.#streak < STREAK_MIN) return undefined
    const reading = this.read(request, 'sha1')
    // Avoids an unhandled rejection: nobody awaits the checksum if the file's own request fails.
    reading.catch(() => {})
    return reading
  }

  /** Shortens the streak if the response for an artifact's file needs no checksum file. */
  observe(exchange: Exchange): void {
    if (!needsChecksumFile(exchange)) this.#shortenStreak(exchange)
  }

  #shortenStreak({ kind }: Exchange): void {
    const cappedStreak = Math.min(this.#streak, STREAK_MAX)
    this.#streak = kind === 'not-found' ? Math.max(0, cappedStreak - STREAK_MIN) : 0
  }
}

function interruptionOf(path: string, error: Error & { readonly code?: string }): UpstreamFault {
  const reason = `the download of ${path} was interrupted: ${error.message}`
  const cause = error.code === 'ETIMEDOUT' ? 'slow' : 'other'
  return { by: 'upstream', reason, cause, isSilent: true, maySkip: true }
}

function needsChecksumFile(exchange: Exchange): boolean {
  if (exchange.kind !== 'found' || exchange.response.status !== 200) return false
  return algorithmsOf(announcedSums(exchange.response.headers)).length === 0
}

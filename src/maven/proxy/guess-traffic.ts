import { isRecent } from './guess-budget.ts'

/** How long after a guess a rate limit may still be its fault. Most limits count per second. */
const BLAME_MS = 5_000

/**
 * The guesses that one server gets from this node. All proxies of that server share it, because a
 * server limits a client across its repositories.
 */
export class GuessTraffic {
  #inFlight = 0
  #endedAtMs: number | undefined
  /** When the server last reported a rate limit, to a guess or to any other request. */
  rateLimitedAtMs: number | undefined

  begin(): void {
    this.#inFlight += 1
  }

  end(nowMs: number): void {
    this.#inFlight -= 1
    this.#endedAtMs = nowMs
  }

  /** Reports whether guesses may have used up what the server allows at the moment. */
  mayHaveCausedLimit(nowMs: number): boolean {
    return this.#inFlight > 0 || isRecent(this.#endedAtMs, BLAME_MS, nowMs)
  }
}

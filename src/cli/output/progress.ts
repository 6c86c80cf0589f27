import { showBytes } from '../../base/quantity.ts'
import type { Session } from '../session/session.ts'

/** Minimum time between updates. Ten updates a second are enough for a terminal. */
const INTERVAL_MS = 100

export const CLEAR_LINE = '\r\x1b[K'

/** A progress line on stderr. Shown only on a terminal, and never with `--json`. */
export class Progress {
  readonly #session: Session
  readonly #name: string
  readonly #sizeBytes: number | undefined
  #shownMs = 0

  constructor(session: Session, name: string, sizeBytes: number | undefined) {
    this.#session = session
    this.#name = name
    this.#sizeBytes = sizeBytes
  }

  show(doneBytes: number, name = this.#name): void {
    const { stderr } = this.#session.environment
    const nowMs = performance.now()
    if (stderr.isTTY !== true || this.#session.json) return
    if (nowMs - this.#shownMs < INTERVAL_MS) return
    this.#shownMs = nowMs
    const total = this.#sizeBytes ? ` of ${showBytes(this.#sizeBytes)}` : ''
    stderr.write(`${CLEAR_LINE}${name}  ${showBytes(doneBytes)}${total}`)
  }

  /** Clears the progress line. */
  end(): void {
    if (this.#shownMs > 0) this.#session.environment.stderr.write(CLEAR_LINE)
  }
}

import { plain } from '../../client/plain.ts'
import type { AdminProgress } from '../../slice/index.ts'
import type { Session } from '../session/session.ts'
import { CLEAR_LINE } from './progress.ts'

/** Minimum time between lines when stderr is not a terminal, so that logs are not flooded. */
const LOG_INTERVAL_MS = 10_000

/** Shows a server task's progress on stderr. On a terminal, a single line is updated in place. */
export class TaskProgress implements Disposable {
  readonly #session: Session
  #shownMs: number | undefined

  constructor(session: Session) {
    this.#session = session
  }

  show({ message, done, total }: AdminProgress): void {
    if (this.#session.json) return
    const { stderr } = this.#session.environment
    const nowMs = performance.now()
    const isRecent = this.#shownMs !== undefined && nowMs - this.#shownMs < LOG_INTERVAL_MS
    if (isRecent && !stderr.isTTY) return
    this.#shownMs = nowMs
    const count = [done, total].filter((number) => number !== undefined).join(' of ')
    const line = plain(count === '' ? message : `${message}: ${count}`)
    stderr.write(stderr.isTTY ? CLEAR_LINE + line : `${line}\n`)
  }

  [Symbol.dispose](): void {
    const { stderr } = this.#session.environment
    if (this.#shownMs !== undefined && stderr.isTTY) stderr.write(CLEAR_LINE)
  }
}

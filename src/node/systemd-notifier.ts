/** Reports the node's state to systemd. See sd_notify(3). */
import { getSystemErrorMessage } from 'node:util'
import { openLibrary } from '../base/native-library.process.ts'
import { errorMessage } from '../base/text.ts'
import type { Variables } from './config/given.ts'

/** Interval at which the status line is refreshed from the node's readiness. */
const STATUS_INTERVAL_MS = 2_000

type Libsystemd = { readonly sd_notify: (unsetsEnvironment: number, state: string) => number }

/**
 * Sends state changes to systemd. Does nothing unless this process is a unit with `Type=notify`.
 */
export class SystemdNotifier {
  readonly #isEnabled: boolean
  readonly #warn: (text: string) => void
  #library: Libsystemd | undefined
  #timer: NodeJS.Timeout | undefined

  constructor(env: Variables, warn: (text: string) => void) {
    const { NOTIFY_SOCKET, SYSTEMD_EXEC_PID = `${process.pid}` } = env
    // Check the pid, because a process started by another service inherits that service's socket.
    this.#isEnabled = Boolean(NOTIFY_SOCKET) && SYSTEMD_EXEC_PID === `${process.pid}`
    this.#warn = warn
  }

  /**
   * Reports readiness, so that `systemctl start` returns, and keeps the `systemctl status` line up
   * to date.
   */
  started(status: () => string): void {
    if (!this.#isEnabled) return
    let lastText: string | undefined
    const update = () => {
      const text = status()
      if (text !== lastText) this.#send('READY=1', statusLine(text))
      lastText = text
    }
    clearInterval(this.#timer)
    this.#timer = setInterval(update, STATUS_INTERVAL_MS).unref()
    update()
  }

  /** Sets the `systemctl status` line and stops updating it. */
  show(status: string): void {
    clearInterval(this.#timer)
    this.#send(statusLine(status))
  }

  /** Reports a stop, and asks systemd not to kill the node within `allowedMs` from now. */
  stopping(status: string, allowedMs: number): void {
    clearInterval(this.#timer)
    const timeout = `EXTEND_TIMEOUT_USEC=${Math.ceil(allowedMs) * 1_000}`
    this.#send('STOPPING=1', statusLine(status), timeout)
  }

  #send(...assignments: string[]): void {
    if (!this.#isEnabled) return
    try {
      this.#library ??= openLibrary<Libsystemd>('libsystemd.so.0', {
        sd_notify: { arguments: ['i32', 'string'], return: 'i32' },
      })
      const code = this.#library.sd_notify(0, assignments.join('\n'))
      if (code < 0) throw new Error(getSystemErrorMessage(code))
    } catch (cause) {
      const fix = 'If systemctl start does not return, set Type=exec in the unit'
      this.#warn(`systemd could not be notified: ${errorMessage(cause)}. ${fix}`)
    }
  }
}

/**
 * Formats a STATUS assignment. Line breaks are replaced, since they would start another assignment.
 */
function statusLine(text: string): string {
  return `STATUS=${text.replace(/[.:]?\s*\p{Cc}+\s*/gu, '. ')}`
}

/** Reports the node's state to systemd. See sd_notify(3). */
import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import { errorMessage } from '../base/text.ts'
import type { Variables } from './config/given.ts'

/** Interval at which the status line is refreshed from the node's readiness. */
const STATUS_INTERVAL_MS = 2_000

/** Minimum number of times that readiness is sent. */
const READY_MESSAGES = 3

/** Where messages may be lost, every 15th update is sent again, which is twice a minute. */
const UPDATES_PER_REPEAT = 15

/**
 * Timeout for systemd-notify. It waits five seconds for systemd, and may start late on a busy
 * machine.
 */
const NOTIFY_TIMEOUT_MS = 30_000

/**
 * Sends state changes to systemd. Does nothing unless this process is a unit with `Type=notify`.
 */
export class SystemdNotifier {
  /** Environment for `systemd-notify`, or undefined if notifications are disabled. */
  readonly #env: Variables | undefined
  readonly #warn: (text: string) => void
  /**
   * systemd before version 246 loses a message if its sender has exited. It is recognized by the
   * lack of SYSTEMD_EXEC_PID, which version 248 added.
   */
  readonly #mayLoseMessages: boolean
  #lastSend: Promise<void> = Promise.resolve()
  #timer: NodeJS.Timeout | undefined

  constructor(env: Variables, warn: (text: string) => void) {
    const { NOTIFY_SOCKET, PATH, SYSTEMD_EXEC_PID = `${process.pid}` } = env
    // Check the pid, because a process started by another service inherits that service's socket.
    const isMainProcess = SYSTEMD_EXEC_PID === `${process.pid}`
    this.#env = NOTIFY_SOCKET && isMainProcess ? { NOTIFY_SOCKET, PATH } : undefined
    this.#warn = warn
    this.#mayLoseMessages = env['SYSTEMD_EXEC_PID'] === undefined
  }

  /**
   * Reports readiness, so that `systemctl start` returns, and keeps the `systemctl status` line up
   * to date.
   */
  started(status: () => string): void {
    if (this.#env === undefined) return
    let lastText: string | undefined
    let updateCount = 0
    const update = () => {
      const text = status()
      const isRepeat = this.#mayLoseMessages && updateCount % UPDATES_PER_REPEAT === 0
      const shouldSend = updateCount < READY_MESSAGES || isRepeat || text !== lastText
      if (shouldSend) void this.#send('READY=1', statusLine(text))
      updateCount++
      lastText = text
    }
    clearInterval(this.#timer)
    this.#timer = setInterval(update, STATUS_INTERVAL_MS).unref()
    update()
  }

  /**
   * Sets the `systemctl status` line and stops updating it. Resolves when the message has been
   * sent, or its failure has been reported.
   */
  show(status: string): Promise<void> {
    clearInterval(this.#timer)
    return this.#send(statusLine(status))
  }

  /** Reports a stop, and asks systemd not to kill the node within `allowedMs` from now. */
  stopping(status: string, allowedMs: number): void {
    clearInterval(this.#timer)
    const timeout = `EXTEND_TIMEOUT_USEC=${Math.ceil(allowedMs) * 1_000}`
    void this.#send('STOPPING=1', statusLine(status), timeout)
  }

  /**
   * Sends messages in order through `systemd-notify`, because Node has no Unix datagram sockets.
   */
  #send(...assignments: string[]): Promise<void> {
    const env = this.#env
    if (env === undefined) return this.#lastSend
    this.#lastSend = this.#lastSend.then(async () => {
      try {
        const options = { env, timeout: NOTIFY_TIMEOUT_MS }
        await promisify(execFile)('systemd-notify', assignments, options)
      } catch (cause) {
        this.#warn(`systemd could not be notified: ${errorMessage(cause)}`)
      }
    })
    return this.#lastSend
  }
}

/**
 * Formats a STATUS assignment. Line breaks are replaced, since they would start another assignment.
 */
function statusLine(text: string): string {
  return `STATUS=${text.replace(/[.:]?\s*\p{Cc}+\s*/gu, '. ')}`
}

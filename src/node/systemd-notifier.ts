/** Tells systemd the state of the node: sd_notify(3). */
import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import { errorMessage } from '../base/text.ts'
import type { Variables } from './config/given.ts'

/** How often the status line is compared with the node's readiness. */
const STATUS_INTERVAL_MS = 2_000

/** systemd before 246 loses a message whose sender has exited, so readiness is sent repeatedly. */
const READY_MESSAGES = 3

/** systemd-notify waits five seconds for systemd, and a busy machine starts it late. */
const NOTIFY_TIMEOUT_MS = 30_000

/** Does nothing unless systemd has started this process as a unit with `Type=notify`. */
export class SystemdNotifier {
  readonly #env: Variables | undefined
  readonly #warn: (text: string) => void
  #sent: Promise<void> = Promise.resolve()
  #timer: NodeJS.Timeout | undefined

  constructor(env: Variables, warn: (text: string) => void) {
    const { NOTIFY_SOCKET, PATH, SYSTEMD_EXEC_PID = `${process.pid}` } = env
    // A script that another service runs inherits that service's socket.
    const isMainProcess = SYSTEMD_EXEC_PID === `${process.pid}`
    this.#env = NOTIFY_SOCKET && isMainProcess ? { NOTIFY_SOCKET, PATH } : undefined
    this.#warn = warn
  }

  /** Lets `systemctl start` return, and keeps the line in `systemctl status` current. */
  started(status: () => string): void {
    if (this.#env === undefined) return
    let shown: string | undefined
    let count = 0
    const update = () => {
      const text = status()
      if (count++ < READY_MESSAGES || text !== shown) void this.#send('READY=1', statusLine(text))
      shown = text
    }
    clearInterval(this.#timer)
    this.#timer = setInterval(update, STATUS_INTERVAL_MS).unref()
    update()
  }

  /** Sets the final line in `systemctl status`. Resolves when systemd has received it. */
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

  /** Node has no Unix datagram sockets, so systemd's own program sends the messages, in order. */
  #send(...assignments: string[]): Promise<void> {
    const env = this.#env
    if (env === undefined) return this.#sent
    this.#sent = this.#sent.then(async () => {
      try {
        const options = { env, timeout: NOTIFY_TIMEOUT_MS }
        await promisify(execFile)('systemd-notify', assignments, options)
      } catch (cause) {
        this.#warn(`systemd could not be notified: ${errorMessage(cause)}`)
      }
    })
    return this.#sent
  }
}

/** A line break would start another assignment. */
function statusLine(text: string): string {
  return `STATUS=${text.replace(/[.:]?\s*\p{Cc}+\s*/gu, '. ')}`
}

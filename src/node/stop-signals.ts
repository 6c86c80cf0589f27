/** The signals that stop a node. */
import type { Variables } from './config/given.ts'

/**
 * Window in which a repeated signal counts as a duplicate, not as a request to exit immediately.
 */
const SAME_SIGNAL_MS = 1_000

/**
 * Returns the signals that stop this node. In a terminal, SIGHUP means that it has closed.
 * A service gets it from hooks that ask for a reload, so under systemd it is ignored from now on.
 */
export function chooseStopSignals(env: Variables): readonly NodeJS.Signals[] {
  if (!isSystemdService(env)) return ['SIGTERM', 'SIGINT', 'SIGHUP']
  process.on('SIGHUP', () => {})
  return ['SIGTERM', 'SIGINT']
}

/**
 * Resolves with the first stop signal. The terminal, npm and the launcher may each forward that
 * signal, so duplicates are ignored briefly. A later signal terminates the process immediately.
 */
export function stopSignal(
  signals: readonly NodeJS.Signals[],
): Promise<{ readonly signal: NodeJS.Signals }> {
  return new Promise((resolve) => {
    let firstSignalMs: number | undefined
    for (const name of signals) {
      const listener = () => {
        firstSignalMs ??= performance.now()
        resolve({ signal: name })
        if (performance.now() - firstSignalMs < SAME_SIGNAL_MS) return
        process.off(name, listener)
        process.kill(process.pid, name)
      }
      process.on(name, listener)
    }
  })
}

function isSystemdService({ SYSTEMD_EXEC_PID, INVOCATION_ID }: Variables): boolean {
  // Children inherit both variables, and systemd sets the first only from version 248 on.
  if (SYSTEMD_EXEC_PID !== undefined) return SYSTEMD_EXEC_PID === `${process.pid}`
  return INVOCATION_ID !== undefined && process.ppid === 1
}

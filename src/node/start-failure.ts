/** Turns a node failure into a message and an exit code. */
import { AetherError, type FaultCode } from '../base/fault.ts'
import type { Config } from './config/config.ts'
import type { Variables } from './config/given.ts'
import { withDamageAdvice } from './damage-advice.ts'
import { dataAccessError, isAccessDenied } from './file-access.ts'

const EXIT_FAILED = 1
export const EXIT_BAD_USAGE = 2

/** EX_CONFIG from sysexits.h. The systemd unit does not restart the node after this code. */
const EXIT_NEEDS_OPERATOR = 78

/** Startup errors that a restart cannot fix. */
const PERMANENT_FAULTS: readonly FaultCode[] = [
  'data-damaged',
  'data-directory-foreign',
  'data-format-newer',
  'tls-refused',
]
const PERMANENT_SYSTEM_ERRORS = ['EEXIST', 'EISDIR', 'ENOENT', 'ENOTDIR']

/** Returns the exit code of a node that could not start. */
export function exitCodeOfStart(cause: unknown, env: Variables): number {
  if (cause instanceof AetherError && cause.code === 'settings-refused') return EXIT_BAD_USAGE
  return isPermanent(cause) ? operatorCode(env) : exitCodeOfRun(cause, env)
}

/** Returns the exit code of a node that was serving. A restart may recover from most failures. */
export function exitCodeOfRun(cause: unknown, env: Variables): number {
  const code = cause instanceof AetherError ? cause.code : undefined
  if (code === 'drained') return 0
  return code === 'membership-lost' ? operatorCode(env) : EXIT_FAILED
}

function operatorCode(env: Variables): number {
  // systemd sets this variable for the shipped unit. Other callers expect exit code 1.
  return env['STATE_DIRECTORY'] ? EXIT_NEEDS_OPERATOR : EXIT_FAILED
}

function isPermanent(cause: unknown): boolean {
  if (cause instanceof AetherError) {
    return PERMANENT_FAULTS.includes(cause.code) || isPermanent(cause.cause)
  }
  const code = (cause as NodeJS.ErrnoException | undefined)?.code ?? ''
  return isAccessDenied(cause) || PERMANENT_SYSTEM_ERRORS.includes(code)
}

/**
 * Returns the error to show to the operator. A disk error is replaced if the real cause is missing
 * access to the data directory, since LevelDB reports that as a disk failure. An error about
 * damaged data gets recovery instructions.
 */
export function diagnose(cause: unknown, config: Config): unknown {
  const isDiskError =
    cause instanceof AetherError ? cause.code === 'disk-failed' : isAccessDenied(cause)
  const accessError = isDiskError ? dataAccessError(config.data) : undefined
  return accessError ?? withDamageAdvice(cause, config)
}

/** Returns the error message, followed by the remedy if one is known. Omits the stack trace. */
export function explain(cause: unknown): string {
  if (cause instanceof AetherError) return `${cause.message}\n${cause.next}`.trimEnd()
  const { code = '', syscall = '', message } = cause as NodeJS.ErrnoException
  const advice = ADVICE[`${syscall} ${code}`] ?? ADVICE[syscall] ?? ''
  return `${message}\n${advice}`.trimEnd()
}

/** Advice keyed by the failed system call, followed by its error code where that matters. */
const ADVICE: Readonly<Record<string, string>> = {
  'listen EADDRINUSE': 'Stop the other program, or choose a port with --port or the port setting.',
  'listen EACCES':
    'Choose a port above 1023 with --port or the port setting. Lower ports need the capability CAP_NET_BIND_SERVICE, which the systemd unit grants.',
  listen: 'Choose an address of this machine with --host or the host setting.',
  getaddrinfo: 'Choose an address of this machine with --host or the host setting.',
  mkdir: 'Use --data or the data setting to choose a directory that can be created and written to.',
}

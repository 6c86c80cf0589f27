/** Builds the setpriv(1) command that starts instances, with the options that work on this host. */
import { spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'

/**
 * Hardening options, each with its alternatives in order of preference. Each option is tested
 * first, since setpriv starts nothing if it rejects one.
 */
const PROTECTIONS: readonly (readonly string[])[] = [
  // Kills the instance when its runner dies. BusyBox and util-linux before 2.33 do not have this
  // option; there the next runner kills the leftover processes.
  ['--pdeathsig=KILL'],
  ['--no-new-privs'],
  // Before 2.37, `-all` fails if the kernel has capabilities that setpriv does not know. The
  // fallback drops the only capability that the manual grants a node.
  ['--inh-caps=-all', '--inh-caps=-net_bind_service'],
]

const PATHS = process.platform === 'linux' ? ['/usr/bin/setpriv', '/bin/setpriv'] : []

/** Timeout for testing an option, in case setpriv hangs. A test normally takes milliseconds. */
const TRIAL_TIMEOUT_MS = 5_000

/** Returns the arguments to put before a command. Empty if there is no usable setpriv. */
export function setprivPrefix(paths: readonly string[] = PATHS): readonly string[] {
  const setpriv = paths.find((path) => existsSync(path))
  if (setpriv === undefined) return []
  const works = (option: string) => {
    const limits = { env: {}, stdio: 'ignore', timeout: TRIAL_TIMEOUT_MS } as const
    return spawnSync(setpriv, [option, '--', '/bin/sh', '-c', ':'], limits).status === 0
  }
  const options = PROTECTIONS.flatMap((alternatives) => alternatives.find(works) ?? [])
  return options.length === 0 ? [] : [setpriv, ...options, '--']
}

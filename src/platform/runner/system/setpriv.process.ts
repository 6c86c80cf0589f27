/** Starts instances through setpriv(1), with those of its options that work on this host. */
import { spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'

/**
 * The protections, each with its alternatives in order of preference. A setpriv that rejects an
 * option starts nothing, so each one is tried first.
 */
const PROTECTIONS: readonly (readonly string[])[] = [
  // The kernel kills the instance when its runner dies. Not in BusyBox, nor in util-linux before
  // 2.33; there the next runner ends what was left.
  ['--pdeathsig=KILL'],
  ['--no-new-privs'],
  // Before 2.37, `-all` fails on a kernel that has more capabilities than setpriv knows. The
  // alternative drops the one that the manual gives a node.
  ['--inh-caps=-all', '--inh-caps=-net_bind_service'],
]

const PATHS = process.platform === 'linux' ? ['/usr/bin/setpriv', '/bin/setpriv'] : []

/** A trial takes milliseconds; this only ends one that hangs. */
const TRIAL_TIMEOUT_MS = 5_000

/** The words to put before a command. Empty without a setpriv that is of any use. */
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

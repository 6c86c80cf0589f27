/** The one place where a command takes on the user of the systemd unit. */
import { existsSync } from 'node:fs'
import { makeOwnedDirectory, type Owner } from './file-owner.ts'
import type { Flags, Variables } from './given.ts'
import { type LocalNode, usesDataOf, usesSettingsOf, withSettingsOf } from './systemd-unit.ts'
import { type Account, accountOf, installedUnit, type Unit } from './unit-file.ts'

export type EntryOptions = {
  /** Called before root's permissions are given up. */
  readonly prepare?: (user: Owner, unit: Unit) => void
  /**
   * Returns the arguments for Node with which the command starts again as the user. Only a new
   * program can keep the unit's capability, and gets variables such as `NODE_EXTRA_CA_CERTS`.
   */
  readonly restartWith?: (flags: Flags) => readonly string[]
}

const SETPRIV = '/usr/bin/setpriv'

/** These name the caller's private files, which the unit's user cannot access. */
const PRIVATE_VARIABLE = /^(XDG_\w+|TMPDIR|TMP|TEMP)$/

/**
 * Takes on the unit's user, permanently, if the command opens the unit's data directory or reads
 * its settings. The command then leaves no files that the service cannot open, and can read only
 * what the service can. Throws an AetherError or the system's error.
 */
export function enterUnit(given: LocalNode, options: EntryOptions = {}): LocalNode {
  const unit = installedUnit()
  if (unit === undefined || isInside(unit, given.env)) return given
  const hasItsSettings = usesSettingsOf(unit, given)
  if (!hasItsSettings && !usesDataOf(unit, given)) return given
  const isRoot = process.getuid?.() === 0
  const account = isRoot ? accountOf(unit) : ownAccount(unit)
  if (account === undefined) return given
  const node = hasItsSettings ? withSettingsOf(unit, given) : given
  if (!isRoot) return { ...node, unitUser: account }
  options.prepare?.(account, unit)
  createDirectories(unit, account)
  const env = { ...environmentOf(account, node.env), ...(hasItsSettings && unit.env) }
  if (options.restartWith !== undefined && existsSync(SETPRIV)) {
    const command = [process.execPath, ...options.restartWith(node.flags)]
    process.execve?.(SETPRIV, [SETPRIV, ...setprivOptions(unit, account), '--', ...command], env)
  }
  become(account, env)
  return { ...node, env, unitUser: account }
}

/** Checks whether this process is the service, or has inherited its variables. */
function isInside(unit: Unit, env: Variables): boolean {
  const directory = env['STATE_DIRECTORY']
  return directory !== undefined && directory === unit.env['STATE_DIRECTORY']
}

/** Returns the unit's account if this process runs as its user. Other users run their own nodes. */
function ownAccount(unit: Unit): Account | undefined {
  try {
    const account = accountOf(unit)
    return account.uid === process.getuid?.() ? account : undefined
  } catch {
    return undefined
  }
}

/** Does what the unit does before its first start. */
function createDirectories({ env }: Unit, account: Account): void {
  for (const directory of [env['STATE_DIRECTORY'], env['CONFIGURATION_DIRECTORY']]) {
    try {
      if (directory !== undefined) makeOwnedDirectory(directory, account)
    } catch {
      // On a read-only file system, the command reports what it cannot write.
    }
  }
}

function environmentOf({ home }: Account, env: Variables): Variables {
  const kept = Object.entries(env).filter(([name]) => !PRIVATE_VARIABLE.test(name))
  return { ...Object.fromEntries(kept), HOME: home }
}

function setprivOptions({ mayBindLowPorts }: Unit, { uid, gid, groups }: Account): string[] {
  const capability = ['--inh-caps=+net_bind_service', '--ambient-caps=+net_bind_service']
  const identity = [`--reuid=${uid}`, `--regid=${gid}`, `--groups=${groups.join(',')}`]
  return mayBindLowPorts ? [...identity, ...capability] : identity
}

function become({ uid, gid, groups }: Account, env: Variables): void {
  for (const name of Object.keys(process.env)) if (!(name in env)) delete process.env[name]
  Object.assign(process.env, env)
  process.setgroups?.(groups)
  process.setgid?.(gid)
  process.setuid?.(uid)
}

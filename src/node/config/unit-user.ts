/** Runs a command as the systemd unit's user. */
import { existsSync } from 'node:fs'
import { makeOwnedDirectory, type Owner } from './file-owner.ts'
import type { Flags, Variables } from './given.ts'
import { applyUnitSettings, type LocalNode, usesDataOf, usesSettingsOf } from './systemd-unit.ts'
import { type Account, lookUpAccount, readInstalledUnit, type Unit } from './unit-file.ts'

export type EntryOptions = {
  /** Called before root privileges are dropped. */
  readonly prepare?: (user: Owner, unit: Unit) => void
  /**
   * Returns the Node.js arguments for re-executing the command as the unit's user. Only a new
   * program can keep the unit's capability and pick up variables such as `NODE_EXTRA_CA_CERTS`.
   */
  readonly restartWith?: (flags: Flags) => readonly string[]
}

const SETPRIV = '/usr/bin/setpriv'

/** Variables that point to the caller's private files, which the unit's user cannot access. */
const PRIVATE_VARIABLE = /^(XDG_\w+|TMPDIR|TMP|TEMP)$/

/**
 * Permanently switches from root to the unit's user if the command opens the unit's data directory
 * or reads its settings. The command then creates no files that the service cannot open, and reads
 * only what the service can read. If the command already runs as the unit's user, only the unit's
 * settings are applied. Throws an AetherError or a system error.
 */
export function enterUnit(requested: LocalNode, options: EntryOptions = {}): LocalNode {
  const unit = readInstalledUnit()
  if (unit === undefined || runsInUnit(unit, requested.env)) return requested
  const usesUnitSettings = usesSettingsOf(unit, requested)
  if (!usesUnitSettings && !usesDataOf(unit, requested)) return requested
  const isRoot = process.getuid?.() === 0
  const account = isRoot ? lookUpAccount(unit) : ownAccount(unit)
  if (account === undefined) return requested
  const node = usesUnitSettings ? applyUnitSettings(unit, requested) : requested
  if (!isRoot) return { ...node, unitUser: account }
  options.prepare?.(account, unit)
  createDirectories(unit, account)
  const unitEnv = usesUnitSettings ? unit.env : {}
  const env = { ...environmentOf(account, node.env), ...unitEnv }
  if (options.restartWith !== undefined && existsSync(SETPRIV)) {
    const command = [process.execPath, ...options.restartWith(node.flags)]
    process.execve?.(SETPRIV, [SETPRIV, ...setprivOptions(unit, account), '--', ...command], env)
  }
  switchUser(account, env)
  return { ...node, env, unitUser: account }
}

/** Reports whether this process is the service, or has inherited its environment. */
function runsInUnit(unit: Unit, env: Variables): boolean {
  const directory = env['STATE_DIRECTORY']
  return directory !== undefined && directory === unit.env['STATE_DIRECTORY']
}

/** Returns the unit's account if this process runs as its user. Other users run their own nodes. */
function ownAccount(unit: Unit): Account | undefined {
  try {
    const account = lookUpAccount(unit)
    return account.uid === process.getuid?.() ? account : undefined
  } catch {
    return undefined
  }
}

/** Creates the state and configuration directories, as systemd does before the first start. */
function createDirectories({ env }: Unit, account: Account): void {
  for (const directory of [env['STATE_DIRECTORY'], env['CONFIGURATION_DIRECTORY']]) {
    try {
      if (directory !== undefined) makeOwnedDirectory(directory, account)
    } catch {
      // The file system may be read-only. The command reports any write that fails later.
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

function switchUser({ uid, gid, groups }: Account, env: Variables): void {
  for (const name of Object.keys(process.env)) {
    if (!(name in env)) delete process.env[name]
  }
  Object.assign(process.env, env)
  process.setgroups?.(groups)
  process.setgid?.(gid)
  process.setuid?.(uid)
}

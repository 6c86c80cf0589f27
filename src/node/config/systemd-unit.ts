/**
 * Detects whether a command targets the systemd unit's node, and applies the unit's settings if so.
 */
import { existsSync, lstatSync, mkdirSync } from 'node:fs'
import { devNull } from 'node:os'
import { resolve } from 'node:path'
import { AetherError } from '../../base/fault.ts'
import { shellWord } from '../../base/shell-word.ts'
import { containsData, DEFAULT_DATA, isSameDirectory } from './data-directory.ts'
import { findNonRootOwner, type Owner } from './file-owner.ts'
import { CONFIG_FILE, type Flags, GivenSettings, type Variables } from './given.ts'
import { lookUpAccount, readInstalledUnit, type Unit } from './unit-file.ts'

/** The inputs from which a command locates the settings and data of a node on this machine. */
export type LocalNode = {
  readonly flags: Flags
  readonly env: Variables
  readonly cwd: string
  /** The unit's user. Set only if the systemd unit runs this node. */
  readonly unitUser?: Owner | undefined
}

export function settingsPathOf({ flags, env, cwd }: LocalNode): string {
  return resolve(cwd, flags.config ?? (env['AETHER_CONFIG'] || CONFIG_FILE))
}

/** Returns the data directory, even if other settings are invalid. */
export function resolveDataDirectory(node: LocalNode): string {
  const read = (config: string) => GivenSettings.read({ ...node.flags, config }, node.env)
  const withFile = read(settingsPathOf(node))
  const settings = withFile.ok ? withFile : read(devNull)
  const data = settings.ok ? dataSetting(settings.value) : undefined
  return resolve(node.cwd, typeof data === 'string' && data !== '' ? data : DEFAULT_DATA)
}

/** Returns the flags, environment and working directory with which systemd starts the node. */
export function nodeOf({ env, cwd }: Unit): LocalNode {
  return { flags: {}, env, cwd }
}

/**
 * Reports whether the unit's settings apply to the command: it uses the unit's settings file, or it
 * has no settings file and no data directory other than the unit's.
 */
export function usesSettingsOf(unit: Unit, command: LocalNode): boolean {
  const path = settingsPathOf(command)
  if (path === settingsPathOf(nodeOf(unit))) return true
  if (command.flags.config || command.env['AETHER_CONFIG'] || existsSync(path)) return false
  if (usesDataOf(unit, command)) return true
  return explicitDataPath(command) === undefined && !containsData(resolveDataDirectory(command))
}

export function usesDataOf(unit: Unit, command: LocalNode): boolean {
  return isSameDirectory(resolveDataDirectory(command), resolveDataDirectory(nodeOf(unit)))
}

/** Applies the unit's environment variables, and changes to its working directory. */
export function applyUnitSettings(unit: Unit, command: LocalNode): LocalNode {
  const { config: _configFlag, ...others } = command.flags
  const { AETHER_CONFIG: _configVariable, AETHER_DATA: _dataVariable, ...inherited } = command.env
  const data = explicitDataPath(command)
  // systemd creates the working directory only on the first start. Paths in the settings are
  // relative to it.
  mkdirSync(unit.cwd, { recursive: true })
  process.chdir(unit.cwd)
  return {
    flags: { ...others, ...(data && { data }) },
    env: { ...inherited, ...unit.env },
    cwd: unit.cwd,
  }
}

/**
 * Applies the unit's settings without dropping root, for commands that rewrite the settings. All
 * other commands use `enterUnit`. Throws an AetherError.
 */
export function adoptUnit(command: LocalNode): LocalNode {
  const unit = readInstalledUnit()
  if (unit === undefined || !usesSettingsOf(unit, command)) return command
  const config = settingsPathOf(nodeOf(unit))
  const data = explicitDataPath(command)
  if (data !== undefined && !usesDataOf(unit, command)) {
    const message = `${unit.path} runs this node with the data directory ${resolveDataDirectory(nodeOf(unit))}, not ${data}`
    throw new AetherError('settings-refused', message, `Omit --data, or set data in ${config}.`)
  }
  const unitUser = lookUpAccount(unit)
  checkDataOwner(unit, unitUser)
  const node = applyUnitSettings(unit, command)
  return { ...node, flags: { ...node.flags, config }, unitUser }
}

/**
 * Throws if settings owned by a non-root user name a data directory that the unit's user does not
 * own. Root transfers the data directory to that user, who could otherwise take over any directory.
 */
function checkDataOwner(unit: Unit, user: Owner): void {
  const config = settingsPathOf(nodeOf(unit))
  const configOwnerUid = lstatSync(config, { throwIfNoEntry: false })?.uid ?? 0
  if (configOwnerUid === 0 || user.uid === 0) return
  const settings = GivenSettings.read({ config }, {})
  const setting = settings.ok ? dataSetting(settings.value) : undefined
  if (typeof setting !== 'string') return
  const data = resolve(unit.cwd, setting)
  if (data === unit.env['AETHER_DATA'] || findNonRootOwner(data)?.uid === user.uid) return
  throw new AetherError(
    'settings-refused',
    `${config} has data = ${JSON.stringify(setting)}, but the user ${unit.user} owns no such directory`,
    `If that is the intended data directory, run: install -d -m 700 -o ${shellWord(unit.user)} ${shellWord(data)}`,
  )
}

function dataSetting(settings: GivenSettings): unknown {
  const [value] = Object.values(settings.pick(['data']))
  return value
}

function explicitDataPath({ flags, env, cwd }: LocalNode): string | undefined {
  const data = flags.data ?? env['AETHER_DATA']
  return data ? resolve(cwd, data) : undefined
}

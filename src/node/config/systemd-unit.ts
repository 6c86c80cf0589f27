/** Reads where, and as which user, the installed systemd unit runs the node. */
import { execFileSync } from 'node:child_process'
import { existsSync, mkdirSync, readdirSync, readFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { AetherError } from '../../base/fault.ts'
import { shellWord } from '../../base/shell-word.ts'
import type { Owner } from './file-owner.ts'
import { CONFIG_FILE, type Flags, type Variables } from './given.ts'

/** Where the manual installs it. */
const UNIT_FILE = '/etc/systemd/system/aether.service'

/** How a command finds the settings and the data of a node on this machine. */
export type LocalNode = {
  readonly flags: Flags
  readonly env: Variables
  readonly cwd: string
  /** Present if the unit runs this node. */
  readonly unitUser?: Owner | undefined
}

type Unit = { readonly user: string; readonly cwd: string; readonly env: Variables }

export function settingsPathOf({ flags, env, cwd }: LocalNode): string {
  return resolve(cwd, flags.config ?? (env['AETHER_CONFIG'] || CONFIG_FILE))
}

/**
 * Takes over the unit's variables and working directory if the command is meant for its node: it
 * names the unit's settings, or no other node. Throws an AetherError.
 */
export function adoptUnit(given: LocalNode): LocalNode {
  const unit = readUnit(UNIT_FILE)
  if (unit === undefined) return given
  const config = settingsPathOf({ flags: {}, env: unit.env, cwd: unit.cwd })
  const data = given.flags.data ?? given.env['AETHER_DATA']
  const unitData = unit.env['AETHER_DATA']
  const isOtherData = data && unitData && resolve(given.cwd, data) !== resolve(unit.cwd, unitData)
  const path = settingsPathOf(given)
  const hasOwnSettings = given.flags.config || given.env['AETHER_CONFIG'] || existsSync(path)
  if (path !== config && (hasOwnSettings || isOtherData)) return given
  if (isOtherData) {
    const message = `${UNIT_FILE} runs this node with the data directory ${unitData}, not ${data}`
    const next = 'Omit --data, or change AETHER_DATA with: systemctl edit aether'
    throw new AetherError('settings-refused', message, next)
  }
  const unitUser = lookUp(unit.user)
  // systemd creates it at the first start. Paths in the settings are relative to it.
  mkdirSync(unit.cwd, { recursive: true })
  process.chdir(unit.cwd)
  const flags = { ...given.flags, config, ...(data && { data: resolve(given.cwd, data) }) }
  return { flags, env: { ...given.env, ...unit.env }, cwd: unit.cwd, unitUser }
}

/** Reads the unit with its drop-ins, as `systemctl edit` writes them. */
export function readUnit(path: string): Unit | undefined {
  if (!existsSync(path)) return undefined
  const names = existsSync(`${path}.d`) ? readdirSync(`${path}.d`).sort() : []
  const dropIns = names
    .filter((name) => name.endsWith('.conf'))
    .map((name) => join(`${path}.d`, name))
  const text = [path, ...dropIns].map((file) => readFileSync(file, 'utf8')).join('\n')
  const lines = text.replace(/\\\r?\n/g, ' ').matchAll(/^[ \t]*(\w+)[ \t]*=(.*)$/gm)
  const values = Map.groupBy(lines, ([, key]) => key)
  const valuesOf = (key: string) => (values.get(key) ?? []).map(([, , value = '']) => value.trim())
  const environment = valuesOf('Environment')
  // An empty value resets the list.
  const assignments = environment.slice(environment.lastIndexOf('') + 1).flatMap(assignmentsIn)
  return {
    user: valuesOf('User').at(-1) || 'root',
    cwd: valuesOf('WorkingDirectory').at(-1)?.replace(/^-/, '') || '/',
    env: Object.fromEntries(assignments),
  }
}

function assignmentsIn(line: string): (readonly [string, string])[] {
  return (line.match(/(?:"[^"]*"|'[^']*'|\S)+/g) ?? []).map((word) => {
    const [name = '', ...value] = word.replace(/"([^"]*)"|'([^']*)'/g, '$1$2').split('=')
    return [name, value.join('=')]
  })
}

/** Uses `id`, which also knows the users of a directory service. */
function lookUp(user: string): Owner {
  const id = (flag: string) => Number(execFileSync('id', [flag, '--', user], { stdio: 'pipe' }))
  try {
    return { uid: id('-u'), gid: id('-g') }
  } catch (cause) {
    const message = `the user ${user} of ${UNIT_FILE} does not exist`
    const next = `Create it: useradd --system ${shellWord(user)}`
    throw new AetherError('settings-refused', message, next, cause)
  }
}

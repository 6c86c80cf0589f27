/**
 * Reads the user, directories and environment of the installed systemd unit. See systemd.exec(5).
 */
import { execFileSync } from 'node:child_process'
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { parseEnv } from 'node:util'
import { AetherError } from '../../base/fault.ts'
import { shellWord } from '../../base/shell-word.ts'
import type { Owner } from './file-owner.ts'
import type { Variables } from './given.ts'

const UNIT_NAME = 'aether.service'

/** The prefix with which a unit marks a path that need not exist. */
const OPTIONAL_MARK = /^-/

/**
 * Unit directories in systemd's order of precedence: the operator's files before a package's files.
 */
const UNIT_DIRECTORIES = [
  '/etc/systemd/system',
  '/run/systemd/system',
  '/usr/local/lib/systemd/system',
  '/usr/lib/systemd/system',
  '/lib/systemd/system',
]

export type Unit = {
  readonly path: string
  readonly user: string
  /** The unit's group. Undefined means the user's primary group. */
  readonly group: string | undefined
  readonly supplementaryGroups: readonly string[]
  readonly cwd: string
  /** The value of `ExecStart`. */
  readonly command: string
  /** Environment variables, including those that systemd sets to the unit's directories. */
  readonly env: Variables
  readonly mayBindLowPorts: boolean
}

/** The identity with which a unit's processes run. */
export type Account = Owner & { readonly groups: readonly number[]; readonly home: string }

/** Reads the unit with its drop-ins. Returns undefined if it is not installed. */
export function readInstalledUnit(directories = UNIT_DIRECTORIES): Unit | undefined {
  const paths = directories.map((directory) => join(directory, UNIT_NAME))
  // Skip a masked unit, which is empty. The data still belongs to the user of the unit that it
  // masks.
  const path = paths.find((candidate) => readIfPossible(candidate) !== '')
  if (path === undefined) return undefined
  const values = parseUnit([path, ...listDropIns(paths)].map(readIfPossible).join('\n'))
  const last = (key: string) => values(key).at(-1)
  const words = (key: string) => values(key).flatMap(splitWords)
  const [state] = words('StateDirectory')
  const [configuration] = words('ConfigurationDirectory')
  const envFiles = values('EnvironmentFile').map((file) =>
    readIfPossible(file.replace(OPTIONAL_MARK, '')),
  )
  return {
    path,
    user: last('User') ?? 'root',
    group: last('Group'),
    supplementaryGroups: words('SupplementaryGroups'),
    cwd: last('WorkingDirectory')?.replace(OPTIONAL_MARK, '') ?? '/',
    command: last('ExecStart') ?? '',
    env: {
      ...(state && { STATE_DIRECTORY: join('/var/lib', state) }),
      ...(configuration && { CONFIGURATION_DIRECTORY: join('/etc', configuration) }),
      ...Object.fromEntries(words('Environment').map(splitAssignment)),
      ...parseEnv(envFiles.join('\n')),
    },
    mayBindLowPorts: words('AmbientCapabilities').includes('CAP_NET_BIND_SERVICE'),
  }
}

/**
 * Looks up the unit's user, including in directory services such as LDAP. Throws an AetherError.
 */
export function lookUpAccount(unit: Unit): Account {
  const userFields = lookUp('passwd', unit.user, unit)
  const [name = '', _password, uid, primaryGid, _comment, home = '/'] = userFields
  const lookUpGroupId = (group: string) => {
    const [_name, _groupPassword, id] = lookUp('group', group, unit)
    return Number(id)
  }
  const gid = unit.group === undefined ? Number(primaryGid) : lookUpGroupId(unit.group)
  const memberships = run('id', '-G', '--', name).split(' ').map(Number)
  const groups = new Set([
    gid,
    ...memberships.filter((id) => id !== Number(primaryGid)),
    ...unit.supplementaryGroups.map(lookUpGroupId),
  ])
  return { uid: Number(uid), gid, groups: [...groups], home }
}

/** Returns the fields of an entry in passwd(5) or group(5). */
function lookUp(database: 'passwd' | 'group', name: string, { path }: Unit): string[] {
  try {
    return run('getent', database, '--', name).split(':')
  } catch (cause) {
    const [kind, quotedCommand] =
      database === 'passwd' ? ['user', 'useradd --system'] : ['group', 'groupadd --system']
    const next = `Create it: ${quotedCommand} ${shellWord(name)}`
    const message = `the ${kind} ${name} of ${path} does not exist`
    throw new AetherError('settings-refused', message, next, cause)
  }
}

function run(program: string, ...args: string[]): string {
  return execFileSync(program, args, { stdio: 'pipe', encoding: 'utf8' }).trim()
}

/** Lists the drop-in files, sorted by name. If two have the same name, the operator's file wins. */
function listDropIns(unitPaths: readonly string[]): string[] {
  const byName = new Map<string, string>()
  for (const directory of unitPaths.map((path) => `${path}.d`).toReversed()) {
    const names = existsSync(directory) ? readdirSync(directory) : []
    for (const name of names) if (name.endsWith('.conf')) byName.set(name, join(directory, name))
  }
  return [...byName.keys()].sort().flatMap((name) => byName.get(name) ?? [])
}

/** Returns a function that looks up a key's values. An empty value discards the earlier values. */
function parseUnit(text: string): (key: string) => string[] {
  const lines = text.replace(/\\\r?\n/g, ' ').matchAll(/^[ \t]*(\w+)[ \t]*=(.*)$/gm)
  const byKey = Map.groupBy(lines, ([, key]) => key)
  return (key) => {
    const values = (byKey.get(key) ?? []).map(([, , value = '']) => value.trim())
    return values.slice(values.lastIndexOf('') + 1)
  }
}

function splitWords(line: string): string[] {
  const words = line.match(/(?:"[^"]*"|'[^']*'|\S)+/g) ?? []
  return words.map((word) => word.replace(/"([^"]*)"|'([^']*)'/g, '$1$2'))
}

function splitAssignment(word: string): readonly [string, string] {
  const [name = '', ...value] = word.split('=')
  return [name, value.join('=')]
}

/**
 * Returns an empty string if the file cannot be read. An `EnvironmentFile` may be optional, or
 * readable only by root.
 */
function readIfPossible(path: string): string {
  try {
    return readFileSync(path, 'utf8')
  } catch {
    return ''
  }
}

import { readFileSync } from 'node:fs'
import { resolve } from 'node:path'
import { err, ok, type Result } from '../../base/result.ts'
import { errorMessage } from '../../base/text.ts'
import { TomlFile } from '../../base/toml.ts'
import { isSameName, type SchemaIssue, SETTINGS_VENDOR, suggestion } from '../../slice/index.ts'
import {
  containsData,
  explainUnusedData,
  isSameDirectory,
  unitDefaultData,
} from './data-directory.ts'
import { ownUser } from './file-owner.ts'

export type ConfigRefusal = { readonly kind: 'bad-config'; readonly detail: string }

export type Flags = {
  readonly data?: string
  readonly host?: string
  readonly port?: number
  readonly config?: string
}

export type Variables = Readonly<Record<string, string | undefined>>

/** A setting as it was given. */
type Given = {
  readonly key: string
  readonly value: unknown
  /** Where what this path leads to was given: `aether.toml:7`, `AETHER_PORT` or `--port`. */
  readonly placeOf: (path: readonly PropertyKey[]) => string
  /** The name of the variable that gave it. */
  readonly variable?: string
}

/** Read when no `--config` is given and the file exists in the working directory. */
export const CONFIG_FILE = 'aether.toml'

/**
 * The settings from file, variables and flags, each overriding the one before; not interpreted yet.
 */
export class GivenSettings {
  /** The path of the file, whether or not it exists. */
  readonly path: string
  /** Why the file's `data` is not in effect, if the unit's default directory is used instead. */
  readonly dataWarning: string | undefined
  readonly #all: readonly Given[]

  private constructor(path: string, all: readonly Given[], dataWarning: string | undefined) {
    this.path = path
    this.dataWarning = dataWarning
    this.#all = all
  }

  static read(flags: Flags, env: Variables): Result<GivenSettings, ConfigRefusal> {
    const { config, ...others } = flags
    const path = config ?? (env['AETHER_CONFIG'] || undefined)
    const file = fromFile(path)
    if (!file.ok) return file
    const { variable, warning } = chooseData(env, file.value)
    const given = fromVariables({ ...env, AETHER_DATA: variable })
    const variables = withClusterVariables(given, file.value)
    const all = [variables, fromFlags(others)].reduce(
      (weaker, stronger) => [
        ...weaker.filter(({ key }) => !stronger.some((each) => isSameName(each.key, key))),
        ...stronger,
      ],
      file.value,
    )
    const dataWarning = flags.data === undefined ? warning : undefined
    return ok(new GivenSettings(path ?? CONFIG_FILE, all, dataWarning))
  }

  /** A table of the settings with these names. */
  pick(names: readonly string[]): Readonly<Record<string, unknown>> {
    const picked = this.#all.filter(({ key }) => names.some((name) => isSameName(name, key)))
    return Object.fromEntries(picked.map(({ key, value }) => [key, value]))
  }

  /** A table of all settings, secrets included. */
  all(): Readonly<Record<string, unknown>> {
    return Object.fromEntries(this.#all.map(({ key, value }) => [key, value]))
  }

  /** The faults of settings with other names. */
  strangers(names: readonly string[]): string[] {
    const strangers = this.#all.filter(({ key }) => !names.some((name) => isSameName(name, key)))
    return strangers.map(({ key, variable, placeOf }) => {
      const known = `settings are ${names.join(', ')}${suggestion(key, names)}`
      return variable === undefined
        ? `${placeOf([key])}: unknown key ${key}; ${known}`
        : `the variable ${variable} does not match any setting; ${known}`
    })
  }

  /** Adds the place to a sentence about a setting. `names` are those of all settings. */
  locate(sentence: string, path: readonly PropertyKey[], names: readonly string[]): string {
    const [first] = path
    const given = this.#all.find(({ key }) => key === first)
    const last = `${String(path.at(-1))}`
    // In TOML a section header applies to everything after it, which surprises users who add a line
    // at the end.
    const isMisplaced =
      path.length > 1 && names.includes(last) && sentence.startsWith('unknown key')
    const advice = isMisplaced ? `; the setting ${last} belongs above the first [section]` : ''
    return `${given === undefined ? '' : `${given.placeOf(path)}: `}${sentence}${advice}`
  }

  /** The same for what a schema has found. */
  explain(issue: SchemaIssue, vendor: string, names: readonly string[]): string {
    const path = (issue.path ?? []).map((part) => (typeof part === 'object' ? part.key : part))
    const isWhole = vendor === SETTINGS_VENDOR
    const sentence = isWhole ? issue.message : `${path.join('.')}: ${issue.message}`
    return this.locate(sentence, path, names)
  }
}

export function refuse(...details: readonly string[]): Result<never, ConfigRefusal> {
  return err({ kind: 'bad-config', detail: details.join('\n') })
}

function fromFile(path: string | undefined): Result<readonly Given[], ConfigRefusal> {
  const name = path ?? CONFIG_FILE
  try {
    const file = TomlFile.read(readFileSync(name))
    if (!file.ok) return refuse(`${name}:${file.error.line}: ${file.error.detail}`)
    const placeOf = (place: readonly PropertyKey[]) => `${name}:${file.value.lineOf(place)}`
    return ok(Object.entries(file.value.table).map(([key, value]) => ({ key, value, placeOf })))
  } catch (cause) {
    if ((cause as NodeJS.ErrnoException).code === 'ENOENT') {
      return path === undefined ? ok([]) : refuse(`the configuration file ${name} does not exist`)
    }
    const user = (cause as NodeJS.ErrnoException).code === 'EACCES' ? ` by ${ownUser()}` : ''
    return refuse(`${name} cannot be read${user}: ${errorMessage(cause)}`)
  }
}

/**
 * Lets the file's `data` override the unit's default directory, unless that holds data: the node
 * would seem to have lost everything. `variable` is what remains of `AETHER_DATA`.
 */
function chooseData(
  env: Variables,
  file: readonly Given[],
): { readonly variable: string | undefined; readonly warning?: string } {
  const fallback = unitDefaultData(env)
  const setting = file.find(({ key }) => isSameName(key, 'data'))
  if (fallback === undefined || setting === undefined) return { variable: env['AETHER_DATA'] }
  if (!containsData(fallback)) return { variable: undefined }
  const configured = resolve(`${setting.value}`)
  if (isSameDirectory(fallback, configured)) return { variable: fallback }
  const warning = `${setting.placeOf([setting.key])}: ${explainUnusedData(fallback, configured)}`
  return { variable: fallback, warning }
}

function fromFlags(flags: Omit<Flags, 'config'>): readonly Given[] {
  return Object.entries(flags)
    .filter(([, value]) => value !== undefined)
    .map(([key, value]) => ({ key, value, placeOf: () => `--${key}` }))
}

function fromVariables(env: Variables): readonly Given[] {
  return Object.entries(env).flatMap(([variable, value]) => {
    if (!variable.startsWith(PREFIX) || value === undefined || isForeign(variable, value)) return []
    const key = variable.slice(PREFIX.length).toLowerCase()
    return [{ key, value, placeOf: () => variable, variable }]
  })
}

/**
 * Puts the variables `AETHER_CLUSTER_<KEY>` into the file's section `[cluster]`. An empty one counts
 * as absent, since that is how Compose and Kubernetes pass a value that they lack.
 */
function withClusterVariables(variables: readonly Given[], file: readonly Given[]): Given[] {
  const others = variables.filter(({ key }) => !key.startsWith(CLUSTER_PREFIX))
  const keys = variables
    .filter(({ key, value }) => key.startsWith(CLUSTER_PREFIX) && value !== '')
    .map((given) => ({ ...given, key: given.key.slice(CLUSTER_PREFIX.length) }))
  if (keys.length === 0) return others
  const variableOf = (name: PropertyKey) => keys.find(({ key }) => isSameName(key, String(name)))
  const section = file.find(({ key }) => isSameName(key, 'cluster'))
  const kept = Object.entries(section?.value ?? {}).filter(([key]) => !variableOf(key))
  const value = Object.fromEntries([...kept, ...keys.map(({ key, value }) => [key, value])])
  const placeOf = (path: readonly PropertyKey[]) =>
    variableOf(path[1] ?? '')?.variable ?? section?.placeOf(path) ?? `${PREFIX}CLUSTER_*`
  return [...others, { key: section?.key ?? 'cluster', value, placeOf }]
}

const PREFIX = 'AETHER_'
const CLUSTER_PREFIX = 'cluster_'

/** These variables are not settings: the commands, the transport or the tests read them. */
const FOREIGN_VARIABLES = new Set([
  'AETHER_CONFIG',
  'AETHER_SERVER',
  'AETHER_TOKEN',
  'AETHER_DEBUG',
  'AETHER_USE_ENV_PROXY',
  'AETHER_INFRA',
  'AETHER_REQUIRE_CLIENTS',
])

/**
 * Kubernetes sets such variables in every pod for each Service, and those of a Service called
 * `aether` or `aether-n1` look like ours
 * (https://kubernetes.io/docs/concepts/services-networking/service/#environment-variables).
 */
const SERVICE_VARIABLE =
  /^AETHER(_\w+)?_(SERVICE_(HOST|PORT(_\w+)?)|PORT_\d+_(TCP|UDP|SCTP)(_(PROTO|PORT|ADDR))?)$/

/**
 * Variables of Kubernetes that may have the name of a setting, so that only the value distinguishes
 * them: `AETHER_PORT=tcp://10.0.0.1:8080`.
 */
const SERVICE_PORT = /^AETHER(_\w+)?_PORT=(tcp|udp|sctp):\/\//

function isForeign(name: string, value: string): boolean {
  return (
    FOREIGN_VARIABLES.has(name) ||
    SERVICE_VARIABLE.test(name) ||
    SERVICE_PORT.test(`${name}=${value}`)
  )
}

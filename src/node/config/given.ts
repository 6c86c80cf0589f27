import { readFileSync } from 'node:fs'
import { resolve } from 'node:path'
import { err, ok, type Result } from '../../base/result.ts'
import { errorMessage } from '../../base/text.ts'
import { TomlFile, withoutExcerpt } from '../../base/toml.ts'
import { isSameName, type SchemaIssue, SETTINGS_VENDOR, suggestion } from '../../slice/index.ts'
import {
  containsData,
  explainUnusedData,
  isSameDirectory,
  unitDefaultData,
} from './data-directory.ts'
import { describeCurrentUser } from './file-owner.ts'

export type ConfigRefusal = { readonly kind: 'bad-config'; readonly detail: string }

export type Flags = {
  readonly data?: string
  readonly host?: string
  readonly port?: number
  readonly config?: string
}

export type Variables = Readonly<Record<string, string | undefined>>

/** A raw setting and its source. */
type GivenSetting = {
  readonly key: string
  readonly value: unknown
  /** Returns where the value at `path` was set: `aether.toml:7`, `AETHER_PORT` or `--port`. */
  readonly placeOf: (path: readonly PropertyKey[]) => string
  /** Name of the environment variable that set the value, if any. */
  readonly variable?: string
}

/**
 * Default settings file. It is read if it exists in the working directory and `--config` is absent.
 */
export const CONFIG_FILE = 'aether.toml'

/**
 * Unvalidated settings from the file, environment variables and flags, in increasing order of
 * precedence.
 */
export class GivenSettings {
  /** Path of the settings file, which need not exist. */
  readonly path: string
  /** Warning that the file's `data` is ignored because the unit's default directory is in use. */
  readonly dataWarning: string | undefined
  readonly #all: readonly GivenSetting[]

  private constructor(path: string, all: readonly GivenSetting[], dataWarning: string | undefined) {
    this.path = path
    this.dataWarning = dataWarning
    this.#all = all
  }

  static read(flags: Flags, env: Variables): Result<GivenSettings, ConfigRefusal> {
    const { config, ...others } = flags
    const path = config ?? (env['AETHER_CONFIG'] || undefined)
    const file = readSettingsFile(path)
    if (!file.ok) return file
    const { variable, warning } = chooseData(env, file.value)
    const flatVariables = fromVariables({ ...env, AETHER_DATA: variable })
    const variables = withClusterVariables(flatVariables, file.value)
    const fileAndVariables = withOverrides(file.value, variables)
    const all = withOverrides(fileAndVariables, fromFlags(others))
    const dataWarning = flags.data === undefined ? warning : undefined
    return ok(new GivenSettings(path ?? CONFIG_FILE, all, dataWarning))
  }

  /** Adds default values, which messages attribute to `source`. */
  withDefaults(values: Readonly<Record<string, unknown>>, source: string): GivenSettings {
    const placeOf = () => source
    const defaults = Object.entries(values).map(([key, value]) => ({ key, value, placeOf }))
    return new GivenSettings(this.path, withOverrides(defaults, this.#all), this.dataWarning)
  }

  without(name: string): GivenSettings {
    const others = this.#all.filter(({ key }) => !isSameName(name, key))
    return new GivenSettings(this.path, others, this.dataWarning)
  }

  /** Returns the settings with the given names. */
  pick(names: readonly string[]): Readonly<Record<string, unknown>> {
    const picked = this.#all.filter(({ key }) => names.some((name) => isSameName(name, key)))
    return Object.fromEntries(picked.map(({ key, value }) => [key, value]))
  }

  /** Returns all settings, including secrets. */
  all(): Readonly<Record<string, unknown>> {
    return Object.fromEntries(this.#all.map(({ key, value }) => [key, value]))
  }

  /** Returns an error message for each setting that is not in `names`. */
  unknownKeyErrors(names: readonly string[]): string[] {
    const unknown = this.#all.filter(({ key }) => !names.some((name) => isSameName(name, key)))
    return unknown.map(({ key, variable, placeOf }) => {
      const hint = `settings are ${names.join(', ')}${suggestion(key, names)}`
      return variable === undefined
        ? `${placeOf([key])}: unknown key ${key}; ${hint}`
        : `the variable ${variable} does not match any setting; ${hint}`
    })
  }

  /** Prefixes an error message with the setting's source. */
  locate(sentence: string, path: readonly PropertyKey[]): string {
    const [first] = path
    const setting = this.#all.find(({ key }) => key === first)
    return setting === undefined ? sentence : `${setting.placeOf(path)}: ${sentence}`
  }

  /**
   * Formats a schema issue as an error message, prefixed with the setting's source. `names` lists
   * all top-level settings.
   */
  explain(issue: SchemaIssue, vendor: string, names: readonly string[]): string {
    const path = (issue.path ?? []).map((part) => (typeof part === 'object' ? part.key : part))
    const isCompleteMessage = vendor === SETTINGS_VENDOR
    const sentence = isCompleteMessage ? issue.message : `${path.join('.')}: ${issue.message}`
    const last = String(path.at(-1))
    const isUnknownKey = issue.kind === 'unknown-key'
    // In TOML, a section header applies to everything after it, which surprises users who append a
    // line to the file.
    const isMisplaced = isUnknownKey && path.length > 1 && names.includes(last)
    const advice = isMisplaced ? `; the setting ${last} belongs above the first [section]` : ''
    return this.locate(sentence + advice, path)
  }
}

export function refuse(...details: readonly string[]): Result<never, ConfigRefusal> {
  return err({ kind: 'bad-config', detail: details.join('\n') })
}

function withOverrides(
  base: readonly GivenSetting[],
  overrides: readonly GivenSetting[],
): readonly GivenSetting[] {
  const kept = base.filter(({ key }) => !overrides.some((each) => isSameName(each.key, key)))
  return [...kept, ...overrides]
}

function readSettingsFile(
  path: string | undefined,
): Result<readonly GivenSetting[], ConfigRefusal> {
  const name = path ?? CONFIG_FILE
  try {
    const file = TomlFile.read(readFileSync(name))
    if (!file.ok) return refuse(`${name}:${file.error.line}: ${withoutExcerpt(file.error)}`)
    const placeOf = (place: readonly PropertyKey[]) => `${name}:${file.value.lineOf(place)}`
    return ok(Object.entries(file.value.table).map(([key, value]) => ({ key, value, placeOf })))
  } catch (cause) {
    const { code } = cause as NodeJS.ErrnoException
    if (code === 'ENOENT') {
      return path === undefined ? ok([]) : refuse(`the configuration file ${name} does not exist`)
    }
    const user = code === 'EACCES' ? ` by ${describeCurrentUser()}` : ''
    return refuse(`${name} cannot be read${user}: ${errorMessage(cause)}`)
  }
}

/**
 * Lets the file's `data` override the unit's default directory, unless that directory holds data:
 * switching would look like total data loss. `variable` is the value to use for `AETHER_DATA`.
 */
function chooseData(
  env: Variables,
  file: readonly GivenSetting[],
): { readonly variable: string | undefined; readonly warning?: string } {
  const unitData = unitDefaultData(env)
  const setting = file.find(({ key }) => isSameName(key, 'data'))
  if (unitData === undefined || setting === undefined) return { variable: env['AETHER_DATA'] }
  if (!containsData(unitData)) return { variable: undefined }
  const configured = resolve(`${setting.value}`)
  if (isSameDirectory(unitData, configured)) return { variable: unitData }
  const warning = `${setting.placeOf([setting.key])}: ${explainUnusedData(unitData, configured)}`
  return { variable: unitData, warning }
}

function fromFlags(flags: Omit<Flags, 'config'>): readonly GivenSetting[] {
  return Object.entries(flags)
    .filter(([, value]) => value !== undefined)
    .map(([key, value]) => ({ key, value, placeOf: () => `--${key}` }))
}

function fromVariables(env: Variables): readonly GivenSetting[] {
  return Object.entries(env).flatMap(([variable, value]) => {
    if (!variable.startsWith(PREFIX) || value === undefined || isForeign(variable, value)) return []
    const key = variable.slice(PREFIX.length).toLowerCase()
    return [{ key, value, placeOf: () => variable, variable }]
  })
}

/**
 * Merges the `AETHER_CLUSTER_<KEY>` variables into the file's `[cluster]` section. An empty
 * variable counts as unset, because Compose and Kubernetes pass missing values that way.
 */
function withClusterVariables(
  variables: readonly GivenSetting[],
  file: readonly GivenSetting[],
): GivenSetting[] {
  const others = variables.filter(({ key }) => !key.startsWith(CLUSTER_PREFIX))
  const overrides = variables
    .filter(({ key, value }) => key.startsWith(CLUSTER_PREFIX) && value !== '')
    .map((setting) => ({ ...setting, key: setting.key.slice(CLUSTER_PREFIX.length) }))
  if (overrides.length === 0) return others
  const findOverride = (name: PropertyKey) =>
    overrides.find(({ key }) => isSameName(key, String(name)))
  const section = file.find(({ key }) => isSameName(key, 'cluster'))
  const kept = Object.entries(section?.value ?? {}).filter(([key]) => !findOverride(key))
  const value = Object.fromEntries([...kept, ...overrides.map(({ key, value }) => [key, value])])
  const placeOf = (path: readonly PropertyKey[]) => {
    const [, keyInSection = ''] = path
    const variable = findOverride(keyInSection)?.variable
    if (variable !== undefined) return variable
    return section === undefined ? `${PREFIX}CLUSTER_*` : section.placeOf(path)
  }
  return [...others, { key: section?.key ?? 'cluster', value, placeOf }]
}

const PREFIX = 'AETHER_'
const CLUSTER_PREFIX = 'cluster_'

/** Variables that are not settings. They are read by commands, the HTTP transport or tests. */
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
 * Variables that Kubernetes sets in every pod for each Service. For a Service named `aether` or
 * `aether-n1`, they look like Aether settings
 * (https://kubernetes.io/docs/concepts/services-networking/service/#environment-variables).
 */
const SERVICE_VARIABLE =
  /^AETHER(_\w+)?_(SERVICE_(HOST|PORT(_\w+)?)|PORT_\d+_(TCP|UDP|SCTP)(_(PROTO|PORT|ADDR))?)$/

/**
 * Kubernetes variables that can have the same name as a setting, and differ only in their value:
 * `AETHER_PORT=tcp://10.0.0.1:8080`.
 */
const SERVICE_PORT = /^AETHER(_\w+)?_PORT=(tcp|udp|sctp):\/\//

function isForeign(name: string, value: string): boolean {
  return (
    FOREIGN_VARIABLES.has(name) ||
    SERVICE_VARIABLE.test(name) ||
    SERVICE_PORT.test(`${name}=${value}`)
  )
}

import * as z from 'zod/mini'
import {
  ALL_SETTINGS,
  flagOf,
  GROUP_IDS,
  REPOSITORY_TYPES,
  type RepositoryType,
  type SettingsOf,
  settingsOfType,
} from '../../api-types/repository-settings.ts'
import { describeChanges } from '../../base/field-changes.ts'
import { RESOURCE_NAME } from '../../base/names.ts'
import { ownValue } from '../../base/own-value.ts'
import { parseBytes } from '../../base/quantity.ts'
import { err, ok, type Result } from '../../base/result.ts'
import {
  boolean,
  type InvalidInput,
  quantity,
  readSettings,
  type SliceSettings,
  settingsSchema,
} from '../../slice/index.ts'
import { invalid, type Refusal } from '../model/refusal.ts'
import { BUILT_IN, memberNamesOf, proxySettings, type RepositorySettings } from './repository.ts'
import { listSchema, valueSchema } from './setting-schemas.ts'
import { CLEANUP_DURATIONS, findIdleSettings, warnOfMinutes } from './warnings.ts'

const GiB = 1_024 * 1_024 * 1_024

/** Minimum build cache size. A smaller value probably has no unit. */
const CACHE_BYTES_MIN = 1_024 * 1_024

/** A repository's settings as the user wrote them, before defaults are applied. */
export type GivenRepository = {
  [Type in RepositoryType]: SettingsOf<Type> & { readonly password?: string }
}[RepositoryType]

function repositorySchema(extraProxyFields: z.core.$ZodLooseShape) {
  const schemas = (Object.keys(REPOSITORY_TYPES) as RepositoryType[]).map((type) => {
    const shape = settingsOfType(type).map((setting) => {
      const schema = valueSchema(setting)
      return [setting.name, setting.requiredOf === type ? schema : z.exactOptional(schema)]
    })
    const extraFields = type === 'proxy' ? extraProxyFields : {}
    return z.strictObject({ type: z.literal(type), ...Object.fromEntries(shape), ...extraFields })
  })
  const union = z.discriminatedUnion('type', schemas as [(typeof schemas)[number]])
  return union as unknown as z.ZodMiniType<GivenRepository>
}

const DeclaredSchema = repositorySchema({})

/**
 * Schema of a repository that is added by command. It allows an inline password, which the cluster
 * stores. aether.toml does not, since anyone who reads the other settings would see it.
 */
export const RepositorySchema = repositorySchema({ password: z.exactOptional(z.string()) })

const RepositoryName = z
  .string()
  .check(
    z.regex(
      RESOURCE_NAME,
      'a name must be 1 to 63 characters (lowercase letters, digits, - and _), ' +
        'and must not begin with - or _',
    ),
  )

const RepositoriesSchema = z.pipe(
  z._default(z.record(RepositoryName, DeclaredSchema), {}),
  z.transform((input, { issues }): RepositorySettings => {
    const declared = Object.entries(input).map(
      ([name, each]) => [name, withDefaultSettings(each)] as const,
    )
    const all = { ...BUILT_IN, ...Object.fromEntries(declared) }
    for (const [name] of declared) {
      const message = validate(name, all)
      if (message === undefined) continue
      issues.push({ code: 'custom', message, input, path: [name] })
    }
    return all
  }),
)

export type ArtifactSettings = {
  readonly uploadBytesMax: number
  readonly repositories: RepositorySettings
  readonly privateGroups: readonly string[]
  readonly offline: boolean
}

export const ArtifactSection = z.strictObject({
  /**
   * Repositories declared in this file, which cannot be changed with commands. Built-in
   * repositories can be declared too.
   */
  repositories: RepositoriesSchema,
  /** The largest file accepted. If this limit is too high, one upload can fill the disk. */
  uploadBytesMax: z._default(quantity(parseBytes, 'must be a size such as "2GB"'), 20 * GiB),
  /** Groups, including subgroups, whose artifacts are never requested from an upstream. */
  privateGroups: z._default(listSchema(GROUP_IDS), []),
  /** Disables all upstream requests. */
  offline: z._default(boolean(), false),
})

/** The service's settings, which come from `aether.toml` and environment variables. */
export const settings: SliceSettings<ArtifactSettings> = {
  names: ['repositories', 'upload_bytes_max', 'private_groups', 'offline'],
  schema: settingsSchema(ArtifactSection),
}

/**
 * Validates a repository that is added or changed by command. Returns its normalized settings, or
 * an `invalid` error.
 */
export function checkAdded(
  name: string,
  input: Readonly<Record<string, unknown>>,
  others: RepositorySettings,
): Result<GivenRepository, Refusal> {
  const parsedName = z.safeParse(RepositoryName, name)
  if (!parsedName.success) {
    const text = `"${name}" is not a valid name: ${parsedName.error.issues[0]?.message}`
    return invalidSettings([{ name: 'name', text }])
  }
  const misplaced = validateSettingsForType(name, input)
  if (misplaced !== undefined) return invalid(misplaced)
  const read = readSettings(RepositorySchema, input)
  if (read.issues !== undefined) {
    return invalidSettings(
      read.issues.map(({ path = [], message }) => ({ name: path.join('.'), text: message })),
    )
  }
  const current = ownValue(others, name)
  const settings = withDefaultSettings(read.value)
  const mistakes = [...findAmbiguousRules(input, current), ...findNewIdle(settings, current)]
  if (mistakes.length > 0) return invalidSettings(mistakes)
  const problem = validate(name, { ...others, [name]: settings })
  return problem === undefined ? ok(read.value) : invalid(`${problem}.`)
}

/** Finds new `keep` rules such as `6m`, which would remove nearly everything if months were meant. */
function findAmbiguousRules(
  input: Readonly<Record<string, unknown>>,
  current: Readonly<Record<string, unknown>> = {},
): readonly InvalidInput[] {
  return CLEANUP_DURATIONS.flatMap((name) => {
    const isNew = input[name] !== undefined && input[name] !== current[name]
    const problem = isNew ? warnOfMinutes(flagOf(name), String(input[name])) : undefined
    return problem === undefined ? [] : { name, text: problem.replace(/\.$/, '') }
  })
}

/** Scripts set these before the rule, which would remove too much if they had been refused. */
const SCOPES: readonly string[] = ['cleanupInclude', 'cleanupExclude']

/** Finds the idle settings that a change sets. Those that were set before only cause a warning. */
function findNewIdle(
  settings: RepositorySettings[string],
  current: Readonly<Record<string, unknown>> = {},
): readonly InvalidInput[] {
  if (settings.type !== 'hosted') return []
  const values: Readonly<Record<string, unknown>> = settings
  return findIdleSettings(settings).filter(
    ({ name }) => !SCOPES.includes(name) && `${values[name]}` !== `${current[name]}`,
  )
}

function invalidSettings(inputs: readonly InvalidInput[]): Result<never, Refusal> {
  const detail = `${inputs.map(({ text }) => text).join('; ')}.`
  return err({ kind: 'invalid', detail, inputs })
}

function validateSettingsForType(
  name: string,
  input: Readonly<Record<string, unknown>>,
): string | undefined {
  const type = String(input['type'])
  if (!Object.hasOwn(REPOSITORY_TYPES, type)) return undefined
  const setting = ALL_SETTINGS.find(
    (each) => input[each.name] !== undefined && each.of.every((other) => other !== type),
  )
  if (setting === undefined) return undefined
  const types = setting.of.join(' and ')
  return `${flagOf(setting.name)} applies only to ${types} repositories, but ${name} is a ${type} repository.`
}

/**
 * Returns the settings with defaults added, and with minutes and seconds converted to milliseconds.
 */
export function withDefaultSettings(input: GivenRepository): RepositorySettings[string] {
  if (input.type === 'group' || input.type === 'cache') return input
  if (input.type === 'hosted') {
    const { adminOnly = false, ...others } = input
    return { adminOnly, ...others }
  }
  const { metadataMaxAgeMinutes: minutes, timeoutSeconds: seconds, ...rest } = input
  return proxySettings({
    ...rest,
    ...(minutes !== undefined && { metadataAgeMsMax: minutes * 60_000 }),
    ...(seconds !== undefined && { timeoutMs: seconds * 1_000 }),
  })
}

/**
 * Validates the repository `name` within the set `all`, and returns an error message if invalid.
 */
export function validateRepository(
  name: string,
  all: ReadonlyMap<string, Pick<GivenRepository, 'type'>>,
): string | undefined {
  const settings = [...all].map(([each, input]) => [
    each,
    withDefaultSettings(input as GivenRepository),
  ])
  return validate(name, Object.fromEntries(settings))
}

function validate(name: string, all: RepositorySettings): string | undefined {
  const repository = all[name]
  if (repository?.type === 'group') return validateGroup(name, repository.members, all)
  if (repository?.type === 'cache' && repository.size < CACHE_BYTES_MIN) {
    return `the build cache ${name} needs a size of at least 1MB, such as 50GB`
  }
  return repository?.type === 'proxy' ? validateCredentials(name, repository) : undefined
}

function validateGroup(
  name: string,
  members: readonly string[],
  all: RepositorySettings,
): string | undefined {
  const unknownMember = members.find((member) => all[member] === undefined)
  if (unknownMember !== undefined) {
    const others = Object.keys(all).filter((each) => each !== name)
    return (
      `the group ${name} includes ${unknownMember}, which does not exist; ` +
      `available repositories: ${others.join(', ')}`
    )
  }
  const cache = members.find((member) => all[member]?.type === 'cache')
  if (cache !== undefined) {
    return `the group ${name} includes ${cache}, which is a build cache and has no artifacts`
  }
  const cyclicMember = members.find((member) => memberNamesOf(member, all).has(name))
  if (cyclicMember === undefined) return undefined
  return `the group ${name} includes ${cyclicMember}, which creates a cycle back to ${name}`
}

function validateCredentials(
  name: string,
  proxy: Extract<RepositorySettings[string], { type: 'proxy' }>,
): string | undefined {
  const { username, bearer, header, password, passwordFile, passwordVariable } = proxy
  const passwords = [password, passwordFile, passwordVariable].filter((each) => each !== undefined)
  const loginMethods = [username, bearer || undefined, header].filter((each) => each !== undefined)
  if (loginMethods.length > 1) {
    return `the repository ${name} accepts only one of username, bearer and header`
  }
  if (passwords.length === loginMethods.length) return undefined
  const usesToken = loginMethods.length === 1 && username === undefined
  const needed = usesToken ? 'a token' : 'a username and a password'
  return `the repository ${name} needs ${needed}; supply the secret with either password_file or password_variable`
}

/** The settings whose values the audit log shows. A certificate is too long. */
const AUDITED = ['type', ...ALL_SETTINGS.map(({ name }) => name)].filter(
  (name) => name !== 'certificateAuthority',
)

/** Describes a change of settings for the audit log, with their names in aether.toml. */
export function describeSettingChanges(before: object, after: object): string | undefined {
  const keyOf = (name: string) => flagOf(name).replaceAll('-', '_')
  const renamed = (settings: object) =>
    Object.fromEntries(Object.entries(settings).map(([name, value]) => [keyOf(name), value]))
  return describeChanges(renamed(before), renamed(after), AUDITED.map(keyOf))
}

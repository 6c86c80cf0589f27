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
import { parseBytes } from '../../base/quantity.ts'
import { err, ok, type Result } from '../../base/result.ts'
import {
  boolean,
  quantity,
  readSettings,
  type SliceSettings,
  settingsSchema,
} from '../../slice/index.ts'
import { BUILT_IN, memberNamesOf, proxySettings, type RepositorySettings } from './repository.ts'
import { listSchema, valueSchema } from './setting-schemas.ts'

const GiB = 1_024 * 1_024 * 1_024

/** A smaller build cache would hold no build; its size probably lacks the unit. */
const CACHE_BYTES_MIN = 1_024 * 1_024

/** A repository as somebody wrote it: what is missing has its default. */
export type GivenRepository = {
  [Type in RepositoryType]: SettingsOf<Type> & { readonly password?: string }
}[RepositoryType]

function repositorySchema(ofProxy: z.core.$ZodLooseShape) {
  const schemas = (Object.keys(REPOSITORY_TYPES) as RepositoryType[]).map((type) => {
    const shape = settingsOfType(type).map((setting) => {
      const schema = valueSchema(setting)
      return [setting.name, setting.requiredOf === type ? schema : z.exactOptional(schema)]
    })
    const further = type === 'proxy' ? ofProxy : {}
    return z.strictObject({ type: z.literal(type), ...Object.fromEntries(shape), ...further })
  })
  const union = z.discriminatedUnion('type', schemas as [(typeof schemas)[number]])
  return union as unknown as z.ZodMiniType<GivenRepository>
}

const Declared = repositorySchema({})

/**
 * The cluster can keep the password too. In a file it would be readable by whoever reads the other
 * settings.
 */
export const RepositorySchema = repositorySchema({ password: z.exactOptional(z.string()) })

const RepositoryName = z
  .string()
  .check(
    z.regex(
      /^[a-z0-9][a-z0-9_-]{0,62}$/,
      'a name must be 1 to 63 characters (lowercase letters, digits, - and _), ' +
        'and must not begin with - or _',
    ),
  )

const Repositories = z.pipe(
  z._default(z.record(RepositoryName, Declared), {}),
  z.transform((given, { issues }): RepositorySettings => {
    const declared = Object.entries(given).map(([name, each]) => [name, complete(each)] as const)
    const all = { ...BUILT_IN, ...Object.fromEntries(declared) }
    for (const [name] of declared) {
      const message = faultOf(name, all)
      if (message !== undefined)
        issues.push({ code: 'custom', message, input: given, path: [name] })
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
  repositories: Repositories,
  /** The largest file accepted. If this limit is too high, one upload can fill the disk. */
  uploadBytesMax: z._default(quantity(parseBytes, 'must be a size such as "2GB"'), 20 * GiB),
  /** Groups, including subgroups, whose artifacts are never requested from an upstream. */
  privateGroups: z._default(listSchema(GROUP_IDS), []),
  /** Disables all upstream requests. */
  offline: z._default(boolean(), false),
})

/** The repository's settings in `aether.toml` and in variables. */
export const settings: SliceSettings<ArtifactSettings> = {
  names: ['repositories', 'upload_bytes_max', 'private_groups', 'offline'],
  schema: settingsSchema(ArtifactSection),
}

/**
 * A repository that is added while the node runs, with the spelling of its settings corrected; or
 * what is wrong, as a sentence.
 */
export function checkAdded(
  name: string,
  given: Readonly<Record<string, unknown>>,
  others: RepositorySettings,
): Result<GivenRepository, string> {
  const named = z.safeParse(RepositoryName, name)
  if (!named.success)
    return err(`"${name}" is not a valid name: ${named.error.issues[0]?.message}.`)
  const misplaced = refuseSettingOfOtherType(name, given)
  if (misplaced !== undefined) return err(misplaced)
  const read = readSettings(RepositorySchema, given)
  if (read.issues !== undefined)
    return err(`${read.issues.map((each) => each.message).join('; ')}.`)
  const fault = faultOf(name, { ...others, [name]: complete(read.value) })
  return fault === undefined ? ok(read.value) : err(`${fault}.`)
}

function refuseSettingOfOtherType(
  name: string,
  given: Readonly<Record<string, unknown>>,
): string | undefined {
  const type = String(given['type'])
  if (!Object.hasOwn(REPOSITORY_TYPES, type)) return undefined
  const setting = ALL_SETTINGS.find(
    (each) => given[each.name] !== undefined && each.of.every((other) => other !== type),
  )
  if (setting === undefined) return undefined
  const types = setting.of.join(' and ')
  return `${flagOf(setting.name)} applies only to ${types} repositories, but ${name} is a ${type} repository.`
}

/** Adds the defaults. */
export function complete(given: GivenRepository): RepositorySettings[string] {
  if (given.type === 'group' || given.type === 'cache') return given
  if (given.type === 'hosted') {
    const { adminOnly = false, ...others } = given
    return { adminOnly, ...others }
  }
  const { metadataMaxAgeMinutes: minutes, timeoutSeconds: seconds, ...rest } = given
  return proxySettings({
    ...rest,
    ...(minutes !== undefined && { metadataAgeMsMax: minutes * 60_000 }),
    ...(seconds !== undefined && { timeoutMs: seconds * 1_000 }),
  })
}

/** What is wrong with a repository among all that there would be. */
export function faultOfRepository(
  name: string,
  all: ReadonlyMap<string, Pick<GivenRepository, 'type'>>,
): string | undefined {
  const settings = [...all].map(([each, given]) => [each, complete(given as GivenRepository)])
  return faultOf(name, Object.fromEntries(settings))
}

function faultOf(name: string, all: RepositorySettings): string | undefined {
  const repository = all[name]
  if (repository?.type === 'group') return refuseGroup(name, repository.members, all)
  if (repository?.type === 'cache' && repository.size < CACHE_BYTES_MIN) {
    return `the build cache ${name} needs a size of at least 1MB, such as 50GB`
  }
  return repository?.type === 'proxy' ? refuseCredentials(name, repository) : undefined
}

function refuseGroup(
  name: string,
  members: readonly string[],
  all: RepositorySettings,
): string | undefined {
  const stranger = members.find((member) => all[member] === undefined)
  if (stranger !== undefined) {
    const others = Object.keys(all).filter((each) => each !== name)
    return (
      `the group ${name} includes ${stranger}, which does not exist; ` +
      `available repositories: ${others.join(', ')}`
    )
  }
  const cache = members.find((member) => all[member]?.type === 'cache')
  if (cache !== undefined) {
    return `the group ${name} includes ${cache}, which is a build cache and has no artifacts`
  }
  const back = members.find((member) => memberNamesOf(member, all).has(name))
  return back && `the group ${name} includes ${back}, which creates a cycle back to ${name}`
}

function refuseCredentials(
  name: string,
  {
    username,
    bearer,
    header,
    password,
    passwordFile,
    passwordVariable,
  }: Extract<RepositorySettings[string], { type: 'proxy' }>,
): string | undefined {
  const passwords = [password, passwordFile, passwordVariable].filter((each) => each !== undefined)
  const ways = [username, bearer || undefined, header].filter((each) => each !== undefined)
  if (ways.length > 1)
    return `the repository ${name} accepts only one of username, bearer and header`
  if (passwords.length === ways.length) return undefined
  const needed =
    ways.length === 1 && username === undefined ? 'a token' : 'a username and a password'
  return `the repository ${name} needs ${needed}; supply the secret with either password_file or password_variable`
}

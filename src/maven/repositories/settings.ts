import * as z from 'zod/mini'
import { parseBytes } from '../../base/quantity.ts'
import { err, ok, type Result } from '../../base/result.ts'
import {
  boolean,
  integer,
  readSettings,
  type SliceSettings,
  settingsSchema,
} from '../../slice/index.ts'
import { parsePeriod } from './period.ts'
import { BUILT_IN, memberNamesOf, proxySettings, type RepositorySettings } from './repository.ts'

const GiB = 1_024 * 1_024 * 1_024

const RemoteUrl = z.string().check(
  z.regex(
    /^https?:\/\/[^/?#@\s]+(?:\/[^?#\s]*)?$/i,
    'must be the address of a Maven repository, http:// or https://, without user, password and query',
  ),
  z.overwrite((url) => url.replace(/\/+$/, '')),
)

/** A variable has a list in one text. */
function list(example: string) {
  const error = `must be a list like ["${example}"]`
  return z.union([z.array(z.string()), z.pipe(z.string(), z.transform(splitList))], { error })
}

/** GroupIds that stand for all below them too. */
const Groups = z.pipe(
  list('com.acme'),
  z.array(
    z
      .string()
      .check(
        z.regex(
          /^[\w-]+(?:\.[\w-]+)*$/,
          'a groupId such as com.acme, which stands for all below it too',
        ),
      ),
  ),
)

const ArtifactPatterns = z.pipe(
  list('com.acme:app'),
  z.array(
    z
      .string()
      .check(
        z.regex(
          /^[\w-]+(?:\.[\w-]+)*(?::(?:[^\s:*/]+\*?|\*))?$/,
          'must be a group with all below it, or artifacts: com.acme, com.acme:app, com.acme:shop-*',
        ),
      ),
  ),
)

const Releases = z.pipe(
  list('org.lib:lib:1.0.1'),
  z.array(
    z
      .string()
      .check(
        z.regex(
          /^[\w-]+(?:\.[\w-]+)*:(?:[^\s:*/]+\*?|\*):[^\s:*/,[\]()]+$/,
          'must be one version: org.lib:lib:1.0.1, or org.lib:*:1.0.1 with all its modules',
        ),
      ),
  ),
)

const NotFoundStatuses = z.pipe(
  z.pipe(
    z.unknown(),
    z.transform((given) => splitList(String(given)).map(Number)),
  ),
  z.custom<number[]>(
    (statuses) => (statuses as number[]).every((each) => each === 401 || each === 403),
    'must be a list of 401, 403 or both',
  ),
)

const ChecksumOverrides = z.pipe(
  list('org/lib/lib/1.0/lib-1.0.pom=<SHA-256>'),
  z.array(
    z
      .string()
      .check(
        z.regex(
          /^[^/].*=(?:[0-9a-f]{40}|[0-9a-f]{64})$/i,
          'must be the path of a file in the repository, =, and its SHA-256 or SHA-1',
        ),
      ),
  ),
)

/** The message leaves out what was given, which may contain the token. */
const HeaderName = z.string().check(
  z.refine((name) => /^[a-z][\w-]*$/i.test(name), {
    error: 'header must be only a name, such as Private-Token; its value is the password',
    params: { isSentence: true },
  }),
)

const Versions = z.enum(['release', 'snapshot', 'any'])

const SIZE = 'must be a size such as "50GB", or 0 for no limit'
const Bytes = z.pipe(
  z.pipe(
    z.union([z.number(), z.string()], { error: SIZE }),
    z.transform((given) => (Number(given) === 0 ? 0 : parseBytes(given))),
  ),
  z.number({ error: SIZE }),
)

const DURATION = 'must be a time with its unit, such as "12h", "90d", "4w" or "1y"'
const Duration = z
  .string({ error: DURATION })
  .check(z.refine((text) => parsePeriod(text) !== undefined, { error: DURATION }))

const MINUTES_MAX = 365 * 24 * 60
const SECONDS_MAX = 600

const Hosted = z.strictObject({
  type: z.literal('hosted'),
  /** Which versions may be deployed. */
  versions: Versions,
  /** Only an administrator may deploy. */
  adminOnly: z.exactOptional(boolean()),
  /**
   * The number of newest builds to keep of each SNAPSHOT version. Lower: less space; 1: a build may
   * lose what it is resolving.
   */
  snapshotBuildsMax: z.exactOptional(integer(1)),
  /** The rules of its clean-up: see `CleanupRules`. */
  keepVersions: z.exactOptional(integer(1)),
  keepAge: z.exactOptional(Duration),
  keepUsed: z.exactOptional(Duration),
  dropReleasedSnapshots: z.exactOptional(boolean()),
  cleanupInclude: z.exactOptional(ArtifactPatterns),
  cleanupExclude: z.exactOptional(ArtifactPatterns),
  /** Uploads beyond it are refused. 0: no limit. */
  quota: z.exactOptional(Bytes),
})

const Remote = z.strictObject({
  type: z.literal('proxy'),
  /** The repository elsewhere whose files this one has. */
  url: RemoteUrl,
  /** Which versions it is asked for. */
  versions: z.exactOptional(Versions),
  /** Groups that it is asked for; none: all. */
  allow: z.exactOptional(Groups),
  /** Groups that it is never asked for. */
  deny: z.exactOptional(Groups),
  /**
   * Lower: new versions are seen sooner; higher: fewer requests. 60 by default, 5 for SNAPSHOT
   * versions.
   */
  metadataMaxAgeMinutes: z.exactOptional(integer(0, MINUTES_MAX)),
  /** The disk space for fetched files; the least recently used are evicted first. 0: no limit. */
  storageBytesMax: z.exactOptional(Bytes),
  /** Serve what is here and ask nobody. */
  offline: z.exactOptional(boolean()),
  /**
   * For a repository that wants to know who asks; the password is in the file, or in the
   * environment variable.
   */
  username: z.exactOptional(z.string()),
  /** Instead of a user: the password is a Bearer token, or the value of this header. */
  bearer: z.exactOptional(boolean()),
  header: z.exactOptional(HeaderName),
  passwordFile: z.exactOptional(z.string()),
  passwordVariable: z.exactOptional(z.string()),
  /** A PEM file with the authority that signed its certificate. */
  certificateAuthority: z.exactOptional(z.string()),
  /** The HTTP proxy on the way there; by default that of the usual variables. */
  httpProxy: z.exactOptional(
    z.string().check(z.regex(/^https?:\/\/[^/\s]+\/?$/i, 'must be like http://proxy:3128')),
  ),
  /**
   * How long to wait for its answer, without the body. Lower: a slow server fails; higher: clients
   * give up first.
   */
  timeoutSeconds: z.exactOptional(integer(1, SECONDS_MAX)),
  /** What it answers for missing files, besides 404 and 410. */
  notFoundStatuses: z.exactOptional(NotFoundStatuses),
  /** For files whose published checksum is wrong. */
  checksumOverrides: z.exactOptional(ChecksumOverrides),
  /** Higher: more time for a malicious release to be found; fixes arrive as much later. */
  minAge: z.exactOptional(Duration),
  /** Urgent fixes that do not wait for it. */
  minAgeExempt: z.exactOptional(Releases),
})

/**
 * The cluster can keep the password too. In a file it would be readable by whoever reads the other
 * settings.
 */
const AddedRemote = z.extend(Remote, { password: z.exactOptional(z.string()) })

const Group = z.strictObject({
  type: z.literal('group'),
  /** Repositories of any type, asked in this order. */
  members: z.array(z.string()).check(z.minLength(1)),
})

const Declared = z.discriminatedUnion('type', [Hosted, Remote, Group])
const Added = z.discriminatedUnion('type', [Hosted, AddedRemote, Group])

/** A repository as somebody wrote it: what is missing has its default. */
export type GivenRepository = z.output<typeof Added>

const RepositoryName = z
  .string()
  .check(
    z.regex(
      /^[a-z0-9][a-z0-9_-]{0,62}$/,
      'a name has only lowercase letters, digits, - and _, at most 63, and begins with neither - nor _',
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
  /**
   * The largest artifact accepted. Lower: fat jars are refused; higher: one upload may fill the
   * disk.
   */
  readonly uploadBytesMax: number
  /** The built-in ones too. */
  readonly repositories: RepositorySettings
  /** Groups, with all below them, for whose artifacts no other server is asked. */
  readonly privateGroups: readonly string[]
  /** No other server is asked for anything. */
  readonly offline: boolean
}

/** The repository's settings in `aether.toml` and in variables. */
export const settings: SliceSettings<ArtifactSettings> = {
  names: ['repositories', 'upload_bytes_max', 'private_groups', 'offline'],
  schema: settingsSchema(
    z.strictObject({
      repositories: Repositories,
      uploadBytesMax: z._default(integer(1), 20 * GiB),
      privateGroups: z._default(Groups, []),
      offline: z._default(boolean(), false),
    }),
  ),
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
  const read = readSettings(Added, given)
  if (read.issues !== undefined)
    return err(`${read.issues.map((each) => each.message).join('; ')}.`)
  const fault = faultOf(name, { ...others, [name]: complete(read.value) })
  return fault === undefined ? ok(read.value) : err(`${fault}.`)
}

/** Adds the defaults. */
export function complete(given: GivenRepository): RepositorySettings[string] {
  if (given.type === 'group') return given
  if (given.type === 'hosted') return { adminOnly: false, ...given }
  const { metadataMaxAgeMinutes: minutes, timeoutSeconds: seconds, ...rest } = given
  return proxySettings({
    ...rest,
    ...(minutes !== undefined && { metadataAgeMsMax: minutes * 60_000 }),
    ...(seconds !== undefined && { timeoutMs: seconds * 1_000 }),
  })
}

/** What is wrong with a repository among the others. */
function faultOf(name: string, all: RepositorySettings): string | undefined {
  const repository = all[name]
  if (repository?.type === 'group') return refuseGroup(name, repository.members, all)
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
    return `the group ${name} has the member ${stranger}, which is no repository; there are ${others.join(', ')}`
  }
  const back = members.find((member) => memberNamesOf(member, all).has(name))
  return back && `the group ${name} has the member ${back}, which leads back to ${name}`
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
  if (ways.length > 1) return `the repository ${name} takes only one of username, bearer and header`
  if (passwords.length === ways.length) return undefined
  const needed =
    ways.length === 1 && username === undefined ? 'its token in' : 'a username together with'
  return `the repository ${name} needs ${needed} either password_file or password_variable`
}

function splitList(text: string): string[] {
  return text
    .split(',')
    .map((name) => name.trim())
    .filter(Boolean)
}

/**
 * Declares each repository setting once. The schema, the flag, the output of `aether repo list` and
 * `aether config`, the console field and the manual entry are all derived from the declaration. It
 * is plain data, so that the console and `--help` need not load a schema library.
 */
import {
  ARTIFACT_PATTERNS,
  GROUP_IDS,
  type RepositoryType,
  type SettingDeclaration,
  type ValuesByType,
  VERSION_PATTERNS,
} from './setting-declaration.ts'

export {
  GROUP_IDS,
  REPOSITORY_TYPES,
  type RepositoryType,
  type SettingDeclaration,
} from './setting-declaration.ts'

/** Advisory severities that a repository can reject, most severe first. */
export const REFUSABLE = ['malicious', 'critical', 'high', 'moderate', 'low'] as const

const MINUTES_PER_YEAR = 365 * 24 * 60

export const REPOSITORY_SETTINGS = {
  url: {
    type: 'url',
    of: ['proxy'],
    requiredOf: 'proxy',
    help: 'the URL of the upstream Maven repository',
    field: {
      label: 'URL',
      form: 'add',
      hint: 'The Maven repository to fetch from, such as https://repo.example.com/maven2.',
    },
  },
  versions: {
    type: 'choice',
    of: ['hosted', 'proxy'],
    requiredOf: 'hosted',
    choices: ['release', 'snapshot', 'any'],
    argument: 'kind',
    help: 'release, snapshot or any; defaults to release for proxies, any for hosted repositories',
    field: {
      label: 'Versions',
      form: 'add',
      hint: 'The kinds of versions that the repository accepts.',
    },
  },
  members: {
    type: 'list',
    of: ['group'],
    requiredOf: 'group',
    argument: 'names',
    help: 'the member repositories of a group, in lookup order',
    field: { label: 'Members', form: 'add' },
  },
  challengeAnonymous: {
    type: 'switch',
    of: ['group'],
    help: 'require a token for every request, even if some members allow anonymous reads',
    field: { label: 'Require a token for every request', form: 'edit' },
  },
  allow: {
    type: 'list',
    of: ['proxy'],
    format: GROUP_IDS,
    argument: 'groups',
    help: 'fetch and serve only these groups, such as com.acme; empty means all',
    field: {
      label: 'Allowed groups',
      form: 'edit',
      section: 'policy',
      hint: 'Fetch and serve only these Maven groups, such as com.acme. Empty means all.',
    },
  },
  deny: {
    type: 'list',
    of: ['proxy'],
    format: GROUP_IDS,
    argument: 'groups',
    help: 'neither fetch nor serve these groups',
    field: {
      label: 'Denied groups',
      form: 'edit',
      section: 'policy',
      hint: 'Neither fetch nor serve these Maven groups.',
    },
  },
  exclusive: {
    type: 'list',
    of: ['proxy'],
    format: GROUP_IDS,
    keepsEmpty: true,
    argument: 'groups',
    help: "query no other upstream for these groups, such as com.partner; '' sets an empty list",
    field: {
      label: 'Exclusive groups',
      form: 'edit',
      section: 'policy',
      hint: 'No other proxy fetches these Maven groups. Enter "none" for an empty list.',
    },
  },
  storageBytesMax: {
    type: 'size',
    of: ['proxy'],
    help: 'cache size limit, such as 50GB; least recently used files are evicted first',
    field: { label: 'Storage limit', form: 'edit' },
  },
  metadataMaxAgeMinutes: {
    type: 'integer',
    of: ['proxy'],
    range: [0, MINUTES_PER_YEAR],
    help: 'how many minutes version lists are cached; 60 by default, 5 for SNAPSHOT versions',
    field: { label: 'Metadata age in minutes', form: 'edit', section: 'connection' },
  },
  offline: {
    type: 'switch',
    of: ['proxy'],
    help: 'serve only cached files, and never contact the upstream',
    field: { label: 'Offline', form: 'edit', section: 'connection' },
  },
  prefetch: {
    type: 'choice',
    of: ['proxy'],
    choices: ['on', 'off'],
    argument: 'mode',
    help: 'on or off: request the POMs and jars that a build will need next; on by default for upstreams without credentials',
    field: {
      label: 'Prefetch',
      form: 'edit',
      section: 'connection',
      hint: 'Speeds up first builds. If not set, it is on for upstreams without credentials.',
    },
  },
  username: {
    type: 'text',
    of: ['proxy'],
    argument: 'name',
    help: 'the user name, if the upstream requires authentication',
    field: {
      label: 'User name',
      form: 'add',
      section: 'login',
      hint: 'Needed only if the upstream requires authentication.',
    },
  },
  bearer: {
    type: 'switch',
    of: ['proxy'],
    help: 'send the password as a Bearer token, without a user name',
  },
  header: {
    type: 'text',
    of: ['proxy'],
    format: {
      pattern: /^[a-z][\w-]*$/i,
      rule: 'header must be only a name, such as Private-Token; the password is sent as the header value',
    },
    mayBeSecret: true,
    argument: 'name',
    help: 'the HTTP header in which to send the password or token, such as Private-Token; no user name is sent',
  },
  passwordFile: {
    type: 'text',
    of: ['proxy'],
    argument: 'path',
    help: 'a file that contains the password; it must exist on every node',
  },
  passwordVariable: {
    type: 'text',
    of: ['proxy'],
    argument: 'name',
    help: 'an environment variable that contains the password; it must be set on every node',
  },
  certificateAuthority: {
    type: 'text',
    of: ['proxy'],
    argument: 'file',
    help: 'a PEM file with the CA that signed the upstream certificate',
  },
  httpProxy: {
    type: 'text',
    of: ['proxy'],
    format: { pattern: /^https?:\/\/[^/\s]+\/?$/i, rule: 'must be like http://proxy:3128' },
    argument: 'url',
    help: 'the outbound HTTP proxy; if the proxy needs a password, set HTTPS_PROXY on each node instead',
  },
  timeoutSeconds: {
    type: 'integer',
    of: ['proxy'],
    range: [1, 600],
    help: "how long to wait for the upstream's response headers; 10 seconds by default",
    field: {
      label: 'Timeout in seconds',
      form: 'edit',
      section: 'connection',
      hint: 'How long to wait for a response to begin; 10 seconds by default.',
    },
  },
  notFoundStatuses: {
    type: 'statuses',
    of: ['proxy'],
    help: 'treat this status (401 or 403) as "not found", for upstreams that return it for missing files',
  },
  checksumOverrides: {
    type: 'list',
    of: ['proxy'],
    format: {
      pattern: /^[^/].*=(?:[0-9a-f]{40}|[0-9a-f]{64})$/i,
      rule: 'must be a file path in the repository, followed by = and its SHA-256 or SHA-1',
      example: 'org/lib/lib/1.0/lib-1.0.pom=<SHA-256>',
    },
    argument: 'path=sha256',
    help: 'accept a file that has the given checksum, even if the upstream publishes a different one; the command-line option keeps earlier entries',
  },
  minAge: {
    type: 'duration',
    of: ['proxy'],
    help: 'serve only releases published at least this long ago, such as 7d',
    field: { label: 'Minimum age', form: 'edit', section: 'policy' },
  },
  minAgeExempt: {
    type: 'list',
    of: ['proxy'],
    format: {
      pattern: /^[\w-]+(?:\.[\w-]+)*:(?:[^\s:*/]+\*?|\*):[^\s:*/,[\]()]+$/,
      rule: 'must name an exact version, such as org.lib:lib:1.0.1 (one module) or org.lib:*:1.0.1 (all modules)',
      example: 'org.lib:lib:1.0.1',
    },
    argument: 'g:a:v',
    help: 'versions exempt from the minimum age, such as org.lib:*:1.0.1; the command-line option appends to the list',
    field: {
      label: 'Exempt from the minimum age',
      form: 'edit',
      section: 'policy',
      hint: 'Versions to serve without waiting for the minimum age, such as urgent fixes. Example: org.lib:*:1.0.1.',
    },
  },
  refuse: {
    type: 'list',
    of: ['proxy'],
    format: {
      pattern: new RegExp(`^(?:${REFUSABLE.join('|')})$`),
      rule: `must be one or more of ${REFUSABLE.join(', ')}`,
      example: 'malicious',
    },
    argument: 'severities',
    help: 'reject jars that have an advisory of this severity or higher: malicious, critical, high, moderate, low',
    field: {
      label: 'Reject jars with advisories',
      form: 'edit',
      section: 'policy',
      hint: 'Builds that need a rejected jar will fail.',
    },
  },
  adminOnly: {
    type: 'switch',
    of: ['hosted'],
    help: 'only administrators may deploy',
    field: { label: 'Only administrators may deploy', form: 'add' },
  },
  readOnly: {
    type: 'switch',
    of: ['hosted'],
    help: 'nobody may deploy or delete, not even an administrator, and cleanup removes nothing',
    field: { label: 'Read-only, for administrators too', form: 'edit' },
  },
  raw: {
    type: 'switch',
    of: ['hosted', 'proxy'],
    help: "list each file as a component in Nexus's API, as a raw repository of Nexus does",
  },
  snapshotBuildsMax: {
    type: 'integer',
    of: ['hosted'],
    help: 'the number of builds to keep per SNAPSHOT version, applied hourly to newly deployed versions and by aether repo cleanup; all by default',
    field: { label: 'Builds to keep per SNAPSHOT', form: 'edit' },
  },
  keepVersions: {
    type: 'integer',
    of: ['hosted'],
    help: 'cleanup keeps this many of the newest versions of each artifact, counting final releases, pre-releases and SNAPSHOTs separately',
    field: { label: 'Keep the newest versions', form: 'cleanup' },
  },
  keepAge: {
    type: 'duration',
    of: ['hosted'],
    help: 'cleanup keeps versions deployed within this time, such as 30d or 4w',
    field: { label: 'Keep versions deployed within', form: 'cleanup' },
  },
  keepUsed: {
    type: 'duration',
    of: ['hosted'],
    help: 'cleanup keeps versions downloaded or deployed within this time, such as 1y',
    field: { label: 'Keep versions downloaded within', form: 'cleanup' },
  },
  keepFinalReleases: {
    type: 'switch',
    of: ['hosted'],
    help: 'cleanup keeps all final releases, so the other rules remove only SNAPSHOTs and pre-releases such as 2.0-rc1',
    field: { label: 'Keep all final releases', form: 'cleanup' },
  },
  keepMatching: {
    type: 'list',
    of: ['hosted'],
    format: VERSION_PATTERNS,
    argument: 'patterns',
    help: 'cleanup keeps the versions and raw files that match, such as *-lts,com.acme:app:1.*,docs/*',
    field: { label: 'Keep what matches', form: 'cleanup' },
  },
  dropReleasedSnapshots: {
    type: 'switch',
    of: ['hosted'],
    help: 'cleanup removes a SNAPSHOT once its release exists',
    field: { label: 'Remove a SNAPSHOT once its release exists', form: 'cleanup' },
  },
  releasedSnapshotGrace: {
    type: 'duration',
    of: ['hosted'],
    help: 'how long a SNAPSHOT stays after its release is deployed, such as 7d; needs drop-released-snapshots',
    field: {
      label: 'Keep a released SNAPSHOT for',
      form: 'cleanup',
      hint: 'A grace period after its release is deployed, such as 7d.',
    },
  },
  keepFilesAge: {
    type: 'duration',
    of: ['hosted', 'proxy'],
    help: "cleanup keeps raw files, or a proxy's cached files, that were stored within this time, such as 90d",
    field: { label: 'Keep files stored within', form: 'cleanup' },
  },
  keepFilesUsed: {
    type: 'duration',
    of: ['hosted', 'proxy'],
    help: "cleanup keeps raw files, or a proxy's cached files, that were downloaded or stored within this time",
    field: { label: 'Keep files downloaded within', form: 'cleanup' },
  },
  cleanupInclude: {
    type: 'list',
    of: ['hosted'],
    format: ARTIFACT_PATTERNS,
    argument: 'names',
    help: 'clean up only these groupIds and artifacts, such as com.acme,org.lib:test-*; empty means all',
    field: { label: 'Only for', form: 'cleanup' },
  },
  cleanupExclude: {
    type: 'list',
    of: ['hosted'],
    format: ARTIFACT_PATTERNS,
    argument: 'names',
    help: 'never clean up these groupIds and artifacts',
    field: { label: 'Never for', form: 'cleanup' },
  },
  quota: {
    type: 'size',
    of: ['hosted'],
    help: 'reject uploads once the repository would exceed this size, such as 50GB',
    field: { label: 'Quota', form: 'add' },
  },
  size: {
    type: 'size',
    of: ['cache'],
    requiredOf: 'cache',
    help: 'build cache size limit, such as 50GB; least recently used entries are evicted first',
    field: { label: 'Size', form: 'add' },
  },
} as const satisfies Readonly<Record<string, SettingDeclaration>>

type Declared = typeof REPOSITORY_SETTINGS

export type SettingName = keyof Declared

export type Setting = SettingDeclaration & { readonly name: SettingName }

type ValueOf<Declaration extends SettingDeclaration> = Declaration extends {
  readonly choices: readonly (infer Choice)[]
}
  ? Choice
  : ValuesByType[Declaration['type']]

export type SettingValues = { readonly [Name in SettingName]?: ValueOf<Declared[Name]> | undefined }

/** Names of the settings that a repository type supports (`of`) or requires (`requiredOf`). */
type NamesWhere<Type, Key extends 'of' | 'requiredOf'> = {
  [Name in SettingName]: Type extends TypesUnder<Declared[Name], Key> ? Name : never
}[SettingName]

/** The repository types that a declaration lists under `Key`, as a union. */
type TypesUnder<Declaration, Key extends string> =
  Declaration extends Record<Key, infer Types> ? ElementOrSelf<Types> : never

type ElementOrSelf<T> = T extends readonly (infer Element)[] ? Element : T

/** The validated settings of one repository type, without defaults. */
export type SettingsOf<Type extends RepositoryType> = { readonly type: Type } & Pick<
  SettingValues,
  NamesWhere<Type, 'of'>
> & { readonly [Name in NamesWhere<Type, 'requiredOf'>]: ValueOf<Declared[Name]> }

export const ALL_SETTINGS: readonly Setting[] = Object.entries(REPOSITORY_SETTINGS).map(
  ([name, declaration]) => ({ ...declaration, name: name as SettingName }),
)

export function settingsOfType(type: RepositoryType): readonly Setting[] {
  return ALL_SETTINGS.filter(({ of }) => of.includes(type))
}

/** Converts a setting name to its flag name: `keepAge` becomes `keep-age`. */
export function flagOf(name: string): string {
  return name.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)
}

/**
 * Returns how long version lists are cached by default. Each check costs an upstream request, but
 * new releases should appear the same day, and new SNAPSHOT builds within minutes.
 */
export function defaultMetadataMinutes(versions: SettingValues['versions']): number {
  return versions === 'snapshot' ? 5 : 60
}

/** Returns the repository's settings whose values differ from the defaults. */
export function customSettings(
  repository: SettingValues & { readonly type: RepositoryType },
): readonly Setting[] {
  const defaults: SettingValues = {
    versions: repository.type === 'proxy' ? 'release' : 'any',
    metadataMaxAgeMinutes: defaultMetadataMinutes(repository.versions),
  }
  return settingsOfType(repository.type).filter(({ name, keepsEmpty }) => {
    const value = repository[name]
    if (name in defaults) return value !== undefined && value !== defaults[name]
    if (Array.isArray(value)) return keepsEmpty || value.length > 0
    return Boolean(value)
  })
}

export function hasCredentials({
  username,
  bearer,
  header,
}: Pick<SettingValues, 'username' | 'bearer' | 'header'>): boolean {
  return username !== undefined || bearer === true || header !== undefined
}

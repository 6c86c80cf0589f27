/** Admin methods that manage repositories and upstreams, and explain where artifacts come from. */
import * as z from 'zod/mini'
import { utf8 } from '../base/bytes.ts'
import { sha256Hex } from '../base/hash.ts'
import { adminSpec } from '../slice/index.ts'
import { type Infer, WithPlan } from './endpoint.ts'
import {
  ALL_SETTINGS,
  REPOSITORY_TYPES,
  type RepositoryType,
  type SettingValues,
} from './repository-settings.ts'
import { RepositoryName } from './tokens.ts'

/** Name of the service that implements these methods. */
export const ARTIFACT_REPO = 'artifact-repo'

const Strings = z.array(z.string())

const SETTING_SCHEMAS: Readonly<Record<string, z.ZodMiniType>> = {
  switch: z.boolean(),
  integer: z.number(),
  size: z.number(),
  list: Strings,
  statuses: z.array(z.number()),
}

type SettingsShape = {
  [Name in keyof SettingValues]-?: z.ZodMiniOptional<z.ZodMiniType<SettingValues[Name]>>
}

/** An optional field for each setting. Types that `SETTING_SCHEMAS` does not list are strings. */
const listedSettings = Object.fromEntries(
  ALL_SETTINGS.map(({ name, type }) => [name, z.optional(SETTING_SCHEMAS[type] ?? z.string())]),
) as SettingsShape

/**
 * A repository with its settings in camelCase. Passwords and certificates are shown as `stored`.
 */
export const Repository = z.looseObject({
  name: z.string(),
  type: z.enum(Object.keys(REPOSITORY_TYPES) as RepositoryType[]),
  /**
   * Whether the repository was added with a command. It then applies to the whole cluster, and a
   * command can remove it.
   */
  isAdded: z.optional(z.boolean()),
  /** Whether the repository is declared in aether.toml, and can be changed only there. */
  isDeclared: z.optional(z.boolean()),
  ...listedSettings,
  /** The stored certificates of `certificateAuthority`, in PEM format. */
  certificates: z.optional(z.string()),
  /** Whether the proxy is offline only because all proxies were set offline. */
  isOfflineWithAll: z.optional(z.boolean()),
  /**
   * Suggested groupIds for `exclusive`. Present for a proxy that has credentials or `allow`, but no
   * such list.
   */
  proposedExclusive: z.optional(Strings),
  usedBytes: z.optional(z.number()),
  /** Build cache statistics: entry count, and requests to all nodes since the cache was added. */
  entries: z.optional(z.number()),
  hits: z.optional(z.number()),
  misses: z.optional(z.number()),
  discarded: z.optional(z.number()),
  /** Warnings about settings that probably do not have the intended effect. */
  warnings: z.optional(Strings),
})
export type Repository = Infer<typeof Repository>

/**
 * Artifacts deployed to this server, as `groupId:artifactId`. By default, proxies do not fetch
 * them. `isComplete` is false if the list is truncated.
 */
export const Deployed = z.object({ artifacts: Strings, isComplete: z.boolean() })
export type Deployed = Infer<typeof Deployed>

/** Settings can include CA certificates, and must fit into a control state value of 64 KiB. */
const SETTINGS_BYTES_MAX = 48 * 1_024

const fitsControlState = z.refine<object>(
  (settings) => utf8(JSON.stringify(settings)).length <= SETTINGS_BYTES_MAX,
)

export const listRepositories = adminSpec({
  name: 'list-repositories',
  description: 'List all repositories with their settings, without passwords',
  right: 'administer',
  readOnly: true,
  input: z.object({}),
  output: z.object({ repositories: z.array(Repository) }),
  aliases: [{ method: 'GET', path: '/repositories' }],
})

/** The settings that a new public proxy takes from the proxy of Central, unless they are null. */
export const RULES_FROM_CENTRAL = ['minAge', 'refuse'] as const

export const addRepository = adminSpec({
  name: 'add-repository',
  description: 'Add a repository; pass its settings as additional fields in the request body',
  right: 'administer',
  audit: { action: 'add' },
  input: z
    .looseObject({
      name: z.string(),
      joinsPublic: z.optional(z.boolean()),
      /** Accepts the files and permissions that a removed repository of this name has left. */
      inherit: z.optional(z.boolean()),
    })
    .check(fitsControlState),
  usage:
    'The request body must specify the repository and its settings: {"name":"central","url":"https://…"}.',
  output: z.extend(Repository, { deployed: z.optional(Deployed) }),
  aliases: [{ method: 'POST', path: '/repositories', status: 201 }],
})

/** Identifies the state of the lists that commands edit entry by entry. */
export function listsDigest(repository: Repository | undefined): string {
  const { members = [], checksumOverrides = [], minAgeExempt = [] } = repository ?? {}
  return sha256Hex(JSON.stringify([members, checksumOverrides, minAgeExempt]))
}

export const changeRepository = adminSpec({
  name: 'change-repository',
  description: 'Change settings of a repository; null restores a default',
  right: 'administer',
  audit: { action: 'set' },
  input: z
    .strictObject({
      name: z.string(),
      settings: z.record(z.string(), z.unknown()),
      /** The `listsDigest` that the caller has read. If it has changed since, the result is 409. */
      expected: z.optional(z.string()),
      ...WithPlan,
    })
    .check(fitsControlState),
  usage: 'The request body must contain the settings to change: {"offline":true}.',
  output: Repository,
  aliases: [{ method: 'PATCH', path: '/repositories/{name}', bodyField: 'settings' }],
})

export const previewRepository = adminSpec({
  name: 'preview-repository',
  description:
    'Preview adding, changing or removing a repository. Send `settings` to see which stored files the repository would contain. Omit `settings` to see which files a removal would leave behind',
  right: 'administer',
  readOnly: true,
  input: z.strictObject({
    name: RepositoryName,
    settings: z.optional(z.record(z.string(), z.unknown())),
  }),
  output: z.object({
    warnings: Strings,
    /** The warnings about what a new repository would inherit. Adding it then needs `inherit`. */
    inherited: z.optional(Strings),
    /** The warnings that are about a permission, each with the command that revokes it. */
    permissions: z.optional(z.array(z.object({ warning: z.string(), revokeCommand: z.string() }))),
  }),
})

export const removeRepository = adminSpec({
  name: 'remove-repository',
  description: 'Remove a repository that contains no deployed artifacts',
  right: 'administer',
  audit: { action: 'remove', subject: 'repository {name}' },
  input: z.object({ name: z.string() }),
  output: z.object({ name: z.string(), warnings: z.optional(Strings) }),
  aliases: [{ method: 'DELETE', path: '/repositories/{name}' }],
})

export const evictCopies = adminSpec({
  name: 'evict-copies',
  description:
    'Permanently delete cached files: either those left by a removed proxy, or those fetched from one upstream',
  right: 'administer',
  audit: { action: 'evict' },
  input: z.strictObject({ name: RepositoryName, from: z.optional(z.string()) }),
  output: z.object({ files: z.number(), bytes: z.number() }),
})

export const UpstreamTest = z.object({
  /**
   * `reachable` does not prove that the URL is a repository. `offline` means no request was sent.
   */
  result: z.enum(['reachable', 'failed', 'offline']),
  /** Cause of a failure: `dns`, `tls`, `proxy`, `password`, `connection` or `response`. */
  cause: z.optional(z.string()),
  message: z.string(),
  advice: z.optional(z.string()),
})
export type UpstreamTest = Infer<typeof UpstreamTest>

export const testUpstream = adminSpec({
  name: 'test-upstream',
  description: "Send a test request to a proxy's upstream, and report the cause if it fails",
  right: 'administer',
  readOnly: true,
  input: z.strictObject({ name: RepositoryName }),
  output: UpstreamTest,
})

export const resetUpstream = adminSpec({
  name: 'reset-upstream',
  description: "Clear a proxy's recorded upstream failures and cached 404s on all nodes",
  right: 'administer',
  audit: { action: 'reset', subject: 'repository {name}' },
  input: z.strictObject({ name: RepositoryName }),
  output: z.object({ name: z.string() }),
})

export const setOffline = adminSpec({
  name: 'set-offline',
  description: 'Stop or resume the requests to all upstreams',
  right: 'administer',
  audit: { action: 'disconnect' },
  input: z.strictObject({ offline: z.boolean() }),
  usage: 'The request body must specify whether all upstreams are offline: {"offline":true}.',
  output: z.object({ offline: z.boolean() }),
  aliases: [{ method: 'PATCH', path: '/repositories' }],
})

export const listPublicProxies = adminSpec({
  name: 'public-proxies',
  description:
    'List the upstreams of the repository `public`. Includes only upstreams that the caller can access',
  right: 'read:somewhere',
  readOnly: true,
  input: z.strictObject({}),
  output: z.object({
    hasCentral: z.boolean(),
    /** The URLs that the caller may see. Only administrators see a path that may hold a key. */
    urls: Strings,
    /** The SHA-256 of each upstream's URL, also of those that `urls` omits. */
    digests: z.optional(Strings),
    buildCache: z.optional(z.string()),
  }),
})

export const ArtifactSource = z.object({
  artifact: z.string(),
  /** The repository through which the artifact is resolved. */
  through: z.string(),
  /** The block that denies the artifact to all builds. */
  blocked: z.optional(z.object({ target: z.string(), reason: z.string() })),
  /** The reason why an advisory causes the artifact's jar to be rejected. */
  refused: z.optional(z.string()),
  /** The member repository that stores the artifact. `url` is the upstream that supplied it. */
  found: z.optional(
    z.object({
      repository: z.string(),
      publisher: z.string(),
      timeMs: z.number(),
      url: z.optional(z.string()),
    }),
  ),
  /** An unfinished stage that has the version. Requires `withErrors`. */
  stage: z.optional(z.string()),
  /** Whether the caller may not read the artifact in some members of the repository. */
  hasHiddenMembers: z.optional(z.boolean()),
  /**
   * The proxies that are queried for the artifact's missing files. `spared` lists the skipped
   * proxies.
   */
  asked: Strings,
  spared: z.array(
    z.object({
      repository: z.string(),
      reason: z.string(),
      remedy: z.optional(z.string()),
      isOffline: z.optional(z.boolean()),
    }),
  ),
  /**
   * Recent upstream errors for files of the artifact that are still missing. Requires `withErrors`.
   */
  errors: z.optional(
    z.array(z.object({ repository: z.string(), timeMs: z.number(), reason: z.string() })),
  ),
})
export type ArtifactSource = Infer<typeof ArtifactSource>

export const explainArtifact = adminSpec({
  name: 'explain',
  description: 'Explain where group:artifact:version comes from, and which upstreams are skipped',
  right: 'read:somewhere',
  readOnly: true,
  input: z.object({
    artifact: z.string(),
    repository: z._default(z.string(), 'public'),
    withErrors: z.optional(z.boolean()),
  }),
  output: ArtifactSource,
  aliases: [{ method: 'GET', path: '/artifacts/{artifact}/source' }],
})

export const refreshArtifact = adminSpec({
  name: 'refresh',
  description: 'Make the next build query the upstreams again for an artifact',
  right: 'deploy:somewhere',
  audit: { action: 'refresh', subject: 'artifact {artifact}' },
  input: z.object({ artifact: z.string() }),
  output: z.object({ artifact: z.string() }),
  aliases: [{ method: 'POST', path: '/artifacts/{artifact}/refresh' }],
})

export const SearchResult = z.object({
  artifacts: z.array(
    z.object({
      groupId: z.string(),
      artifactId: z.string(),
      /** The highest stored version. `versions` is the number of stored versions. */
      version: z.string(),
      versions: z.number(),
      repositories: Strings,
    }),
  ),
  /** False if there are more results, or if the search timed out. */
  isComplete: z.boolean(),
})
export type SearchResult = Infer<typeof SearchResult>

export const searchArtifacts = adminSpec({
  name: 'search',
  description: 'Find artifacts with these words in their names',
  right: 'read:somewhere',
  readOnly: true,
  input: z.strictObject({ text: z.string() }),
  output: SearchResult,
})

/**
 * Why a request to an upstream failed: `dns`, `unreachable`, `slow`, `timeout`, `certificate`,
 * `not-tls`, `tls`, `denied` (by the HTTP proxy), `slow-proxy`, `proxy`, `password` or `other`.
 */
const UpstreamCause = z.optional(z.string())

/** The files that a proxy has prefetched, and how many of them were then used. */
const GuessStatus = z.object({
  sent: z.number(),
  used: z.number(),
  /** Why prefetching is paused: a recent rate limit, a failed request, or too many unused POMs. */
  pause: z.optional(z.enum(['rate-limit', 'failure', 'unused'])),
})
export type GuessStatus = Infer<typeof GuessStatus>

/** Status of a proxy repository's upstream, as observed by one node since its start. */
export const UpstreamStatus = z.object({
  name: z.string(),
  url: z.string(),
  /** `resting`: the upstream requested a back-off. `blocked`: the upstream failed repeatedly. */
  state: z.enum(['ok', 'blocked', 'resting', 'offline']),
  /** Time until requests to the upstream resume. */
  waitMs: z.optional(z.number()),
  /** Request counts by outcome. */
  requests: z.record(z.string(), z.number()),
  /** Number of files served from the cache. `misses` counts the files that had to be fetched. */
  hits: z.number(),
  misses: z.number(),
  /** `requests` counts a prefetch only when it is used. */
  guesses: z.optional(GuessStatus),
  /** Cached files, summed over all nodes. */
  stored: z.object({ files: z.number(), bytes: z.number() }),
  errors: z.array(
    z.object({
      timeMs: z.number(),
      reason: z.string(),
      cause: UpstreamCause,
      /** The percent-encoded path of the file, until a request for it succeeds. */
      failingPath: z.optional(z.string()),
      /** The upstream's own error text. Only administrators may see a private explanation. */
      explanation: z.optional(z.object({ text: z.string(), isPrivate: z.boolean() })),
    }),
  ),
  /** The HTTP status that the upstream recently returned for missing files. */
  missingStatus: z.optional(z.number()),
  /** Whether the latest request failed or was denied. */
  isFailing: z.optional(z.boolean()),
})
export type UpstreamStatus = Infer<typeof UpstreamStatus>

/** Status of an upstream across the cluster. `state` is the worst state on any node. */
export const UpstreamSummary = z.extend(UpstreamStatus, {
  /** `failing`: the latest request failed or was denied. `resting` and `blocked` are pauses. */
  state: z.enum(['ok', 'failing', 'blocked', 'resting', 'offline']),
  /** The SHA-256 of the whole URL. Only administrators see the path of `url`. */
  urlDigest: z.optional(z.string()),
  /** The nodes that report this state. Absent if all nodes do. */
  on: z.optional(Strings),
  /** Cache hit ratio, from 0 to 1. Absent until a client has requested a file. */
  hitRatio: z.optional(z.number()),
  /** Recent errors, newest first. */
  errors: z.array(
    z.object({ timeMs: z.number(), node: z.string(), reason: z.string(), cause: UpstreamCause }),
  ),
  /** A suggested fix. Present only while there is a problem. */
  advice: z.optional(z.string()),
})
export type UpstreamSummary = Infer<typeof UpstreamSummary>

/** The status of all upstreams. `silent` lists the nodes whose statistics are missing. */
export const UpstreamSummaries = z.object({ remotes: z.array(UpstreamSummary), silent: Strings })
export type UpstreamSummaries = Infer<typeof UpstreamSummaries>

export const listUpstreams = adminSpec({
  name: 'list-upstreams',
  description:
    'Show upstream health across all nodes: state, hits, files and latest errors. Needs a token',
  right: 'read',
  readOnly: true,
  input: z.object({}),
  output: UpstreamSummaries,
  aliases: [{ method: 'GET', path: '/mirror/remotes' }],
})

export const getUpstreamChecksum = adminSpec({
  name: 'upstream-checksum',
  description: 'Get the SHA-1 that the upstream of a proxy repository has for a file',
  right: 'deploy',
  input: z.strictObject({ repository: z.string(), path: z.string() }),
  usage: 'The request body must specify a repository and a path.',
  output: z.object({ sha1: z.nullable(z.string()) }),
  aliases: [{ method: 'POST', path: '/mirror/checksums' }],
})

/** Admin methods of the artifact repository: its repositories, and where artifacts come from. */
import * as z from 'zod/mini'
import { utf8 } from '../base/bytes.ts'
import { adminSpec } from '../slice/index.ts'
import type { Infer } from './endpoint.ts'
import {
  ALL_SETTINGS,
  REPOSITORY_TYPES,
  type RepositoryType,
  type SettingValues,
} from './repository-settings.ts'
import { RepositoryName } from './tokens.ts'

/** The service that has these methods. */
export const ARTIFACT_REPO = 'artifact-repo'

const Texts = z.array(z.string())

const LISTED_VALUES: Readonly<Record<string, z.ZodMiniType>> = {
  switch: z.boolean(),
  integer: z.number(),
  size: z.number(),
  list: Texts,
  statuses: z.array(z.number()),
}

const listedSettings = Object.fromEntries(
  ALL_SETTINGS.map(({ name, type }) => [name, z.optional(LISTED_VALUES[type] ?? z.string())]),
) as { [Name in keyof SettingValues]-?: z.ZodMiniOptional<z.ZodMiniType<SettingValues[Name]>> }

/** A repository with its settings in camelCase. A password or a certificate reads `stored`. */
export const Repository = z.looseObject({
  name: z.string(),
  type: z.enum(Object.keys(REPOSITORY_TYPES) as RepositoryType[]),
  /** The repository was added by command, for the whole cluster, and can be removed by command. */
  isAdded: z.optional(z.boolean()),
  /** The repository is declared in aether.toml, and can be changed only there. */
  isDeclared: z.optional(z.boolean()),
  ...listedSettings,
  /** The certificates of a `certificateAuthority` that is stored, in PEM. */
  certificates: z.optional(z.string()),
  /** It is offline only because all remote repositories are. */
  isOfflineWithAll: z.optional(z.boolean()),
  /** Present for a proxy that has credentials and no `exclusive`: the groupIds to consider. */
  proposedExclusive: z.optional(Texts),
  usedBytes: z.optional(z.number()),
  /** Of a build cache: its entries, and the requests to all nodes since it was added. */
  entries: z.optional(z.number()),
  hits: z.optional(z.number()),
  misses: z.optional(z.number()),
  discarded: z.optional(z.number()),
  /** Sentences on settings that probably do not do what was meant. */
  warnings: z.optional(Texts),
})
export type Repository = Infer<typeof Repository>

/** Artifacts that were deployed here, as `groupId:artifactId`: no upstream is asked for them. */
export const Deployed = z.object({ artifacts: Texts, isComplete: z.boolean() })
export type Deployed = Infer<typeof Deployed>

/** Certificates of an authority are among the settings. The control state takes 64 KiB. */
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

export const addRepository = adminSpec({
  name: 'add-repository',
  description: 'Add a repository; pass its settings as additional fields in the request body',
  right: 'administer',
  audit: { action: 'add', subject: 'repository {name}' },
  input: z
    .looseObject({ name: z.string(), joinsPublic: z.optional(z.boolean()) })
    .check(fitsControlState),
  usage:
    'The request body must specify the repository and its settings: {"name":"central","url":"https://…"}.',
  output: z.extend(Repository, { deployed: z.optional(Deployed) }),
  aliases: [{ method: 'POST', path: '/repositories', status: 201 }],
})

export const changeRepository = adminSpec({
  name: 'change-repository',
  description: 'Change settings of a repository; null restores a default',
  right: 'administer',
  audit: { action: 'set', subject: 'repository {name}' },
  input: z
    .strictObject({ name: z.string(), settings: z.record(z.string(), z.unknown()) })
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
  output: z.object({ warnings: Texts }),
})

export const removeRepository = adminSpec({
  name: 'remove-repository',
  description: 'Remove a repository that contains no deployed artifacts',
  right: 'administer',
  audit: { action: 'remove', subject: 'repository {name}' },
  input: z.object({ name: z.string() }),
  output: z.object({ name: z.string(), warnings: z.optional(Texts) }),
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
  /** `reachable` does not prove that the URL is a repository. `offline`: nothing was sent. */
  result: z.enum(['reachable', 'failed', 'offline']),
  /** Of a failure: `dns`, `tls`, `proxy`, `password`, `connection` or `response`. */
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
  output: z.object({ hasCentral: z.boolean(), urls: Texts, buildCache: z.optional(z.string()) }),
})

export const ArtifactSource = z.object({
  artifact: z.string(),
  /** The repository from which it is resolved. */
  through: z.string(),
  /** The block that keeps it from all builds. */
  blocked: z.optional(z.object({ target: z.string(), reason: z.string() })),
  /** Why its jar is refused by advisory. */
  refused: z.optional(z.string()),
  /** The member that has it. `url` is that of the upstream from which it was fetched. */
  found: z.optional(
    z.object({
      repository: z.string(),
      publisher: z.string(),
      timeMs: z.number(),
      url: z.optional(z.string()),
    }),
  ),
  /** The proxy repositories that are asked for its missing files, and those that are not. */
  asked: Texts,
  spared: z.array(
    z.object({ repository: z.string(), reason: z.string(), remedy: z.optional(z.string()) }),
  ),
  /** With `withErrors`: recent upstream errors for files of it that have not arrived since. */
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
      /** The highest version that is here, and how many there are. */
      version: z.string(),
      versions: z.number(),
      repositories: Texts,
    }),
  ),
  /** False when there is more, or the search ran out of time. */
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

/** The upstream of a proxy repository as one node has seen it since its start. */
export const UpstreamStatus = z.object({
  name: z.string(),
  url: z.string(),
  /** `resting`: it has asked for a back-off. `blocked`: it kept failing. */
  state: z.enum(['ok', 'blocked', 'resting', 'offline']),
  /** How long it gets no requests. */
  waitMs: z.optional(z.number()),
  /** By outcome. */
  requests: z.record(z.string(), z.number()),
  /** Files that clients got from here, and those that had to be fetched for them. */
  hits: z.number(),
  misses: z.number(),
  /** The sum over all nodes. */
  stored: z.object({ files: z.number(), bytes: z.number() }),
  errors: z.array(
    z.object({
      timeMs: z.number(),
      reason: z.string(),
      /** The percent-encoded path of the file, until a request for it succeeds. */
      failingPath: z.optional(z.string()),
      /** The upstream's own words. Only administrators may see a private explanation. */
      explanation: z.optional(z.object({ text: z.string(), isPrivate: z.boolean() })),
    }),
  ),
  /** The status that it has recently returned for missing files. */
  missingStatus: z.optional(z.number()),
  /** The latest request has failed or was refused. The state `ok` only says that it gets requests. */
  isFailing: z.optional(z.boolean()),
})
export type UpstreamStatus = Infer<typeof UpstreamStatus>

/** The same for the whole cluster, with the worst state of any node. */
export const UpstreamSummary = z.extend(UpstreamStatus, {
  /** The nodes that are in this state, if not all are. */
  on: z.optional(Texts),
  /** From 0 to 1, once a client has asked for a file. */
  hitRatio: z.optional(z.number()),
  /** The newest first. */
  errors: z.array(z.object({ timeMs: z.number(), node: z.string(), reason: z.string() })),
  /** What mends it, while something is wrong. */
  advice: z.optional(z.string()),
})
export type UpstreamSummary = Infer<typeof UpstreamSummary>

/** `silent`: the nodes whose figures are missing. */
export const UpstreamSummaries = z.object({ remotes: z.array(UpstreamSummary), silent: Texts })
export type UpstreamSummaries = Infer<typeof UpstreamSummaries>

export const listUpstreams = adminSpec({
  name: 'list-upstreams',
  description: 'Show upstream health across all nodes: state, hits, files and latest errors',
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

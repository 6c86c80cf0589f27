/** The admin methods of `artifact-repo` for developers: search, browsing, details of artifacts. */
import * as z from 'zod/mini'
import { adminSpec } from '../slice/index.ts'
import type { Infer } from './endpoint.ts'

const Texts = z.array(z.string())
const Text = z.optional(z.string())

/** Coordinates or a path, which has at most 1,024 bytes. */
const Name = z.string().check(z.minLength(1), z.maxLength(1_024))

/** A repository of any type. Without one: all that the caller may read. */
const InRepository = { repository: Text }

const Ids = { groupId: z.string(), artifactId: z.string() }
const Amount = { files: z.int(), bytes: z.int() }

/** The block that keeps a version or file from all builds. */
const Blocked = z.optional(z.object({ target: z.string(), reason: z.string() }))

/** `next` of an answer is `after` of the request for the following page. */
function paging(limit: number, limitMax: number) {
  return {
    after: Text,
    limit: z._default(z.int().check(z.minimum(1), z.maximum(limitMax)), limit),
  }
}

export const SearchHit = z.object({
  ...Ids,
  /**
   * The version that was asked for, or that has the file or class. Otherwise the highest release
   * that is not blocked, or else the highest version.
   */
  version: z.string(),
  /** How many versions there are. */
  versions: z.int(),
  repositories: Texts,
  name: Text,
  description: Text,
  updatedMs: z.number(),
  blocked: Blocked,
  /** The version that was asked for, if it is not here. */
  missingVersion: Text,
  /** `version` is only the highest that a proxy has cached. Its upstream may have newer ones. */
  isHighestCached: z.optional(z.boolean()),
  /** The path of the file with the checksum. */
  path: Text,
  /** The first few classes that match, with their packages. */
  classes: z.optional(Texts),
})
export type SearchHit = Infer<typeof SearchHit>

export const SearchAnswer = z.object({
  /** How the query was read. Words find classes too. */
  kind: z.enum(['words', 'coordinates', 'checksum', 'class']),
  /** The best first. */
  hits: z.array(SearchHit),
  hasMore: z.boolean(),
  /** Artifacts are being indexed, so some may be missing. */
  isIndexing: z.boolean(),
})
export type SearchAnswer = Infer<typeof SearchAnswer>

/** A pasted `<dependency>` with its exclusions fits. */
export const QUERY_LENGTH_MAX = 4_096

export const findArtifacts = adminSpec({
  name: 'find',
  description: 'Search by words, coordinates in any notation, SHA-1, SHA-256 or class name',
  right: 'read:somewhere',
  readOnly: true,
  input: z.strictObject({
    q: z.string().check(z.maxLength(QUERY_LENGTH_MAX)),
    ...InRepository,
    /** Leaves out the cached files of proxies. */
    hostedOnly: z.optional(z.boolean()),
    limit: paging(30, 200).limit,
  }),
  output: SearchAnswer,
  aliases: [{ method: 'GET', path: '/search' }],
})

export const reindex = adminSpec({
  name: 'reindex',
  description: 'Rebuild the search index from the stored artifacts',
  right: 'administer',
  audit: { action: 'reindex', subject: 'search index' },
  input: z.strictObject({}),
  output: z.object({ artifacts: z.int() }),
  aliases: [{ method: 'POST', path: '/search/reindex' }],
})

export const BrowseEntry = z.object({
  name: z.string(),
  /** A `directory` is a part of a groupId, or holds files outside Maven's layout. */
  kind: z.enum(['directory', 'artifact', 'version', 'file']),
  path: z.string(),
  /** The amount of everything below it that the caller may read. */
  ...Amount,
  updatedMs: z.number(),
  repositories: Texts,
  /** `g:a` of an artifact or version. */
  artifact: Text,
  /** The latest version, if this is an artifact. */
  version: Text,
  /** The number of artifacts below it, if this is a directory. */
  artifacts: z.optional(z.int()),
  blocked: Blocked,
})
export type BrowseEntry = Infer<typeof BrowseEntry>

export const BrowsePage = z.object({
  path: z.string(),
  /** Directories and artifacts by name, then versions from the highest, then files by name. */
  entries: z.array(BrowseEntry),
  /** The entries of all pages. */
  total: z.int(),
  next: Text,
  isIndexing: z.boolean(),
})
export type BrowsePage = Infer<typeof BrowsePage>

export const browse = adminSpec({
  name: 'browse',
  description: 'List a directory such as com/acme with sizes and dates',
  right: 'read:somewhere',
  readOnly: true,
  input: z.strictObject({
    path: z._default(z.string().check(z.maxLength(1_024)), ''),
    ...InRepository,
    ...paging(100, 1_000),
  }),
  output: BrowsePage,
  aliases: [{ method: 'GET', path: '/browse' }],
})

/** Who deployed a file, or from where it was fetched. */
const Provenance = {
  timeMs: z.number(),
  /** Absent for what was fetched. */
  publisher: Text,
  /** Its URL on the upstream of a proxy repository. */
  upstream: Text,
}

export const VersionSummary = z.object({
  version: z.string(),
  repositories: Texts,
  ...Amount,
  ...Provenance,
  blocked: Blocked,
})
export type VersionSummary = Infer<typeof VersionSummary>

/** A slice of a blueprint, or a service, that runs a version. */
export const Deployment = z.object({
  kind: z.enum(['blueprint', 'service']),
  name: z.string(),
  slice: Text,
  version: z.string(),
})
export type Deployment = Infer<typeof Deployment>

export const ArtifactDetails = z.object({
  ...Ids,
  /** The highest stored release that the metadata lists, or else the highest version. */
  latest: z.string(),
  repositories: Texts,
  /** In Maven's order, the highest first. */
  versions: z.array(VersionSummary),
  total: z.int(),
  next: Text,
  /** Empty for callers who may not deploy the artifact. */
  deployments: z.array(Deployment),
  /** The SVG badge, relative to the root of the server. */
  badgePath: z.string(),
  /** Only what builds can resolve from a hosted repository has one. */
  hasBadge: z.optional(z.boolean()),
  /** Only proxies have it, so `versions` are the cached ones. `library` lists the others. */
  isProxied: z.optional(z.boolean()),
})
export type ArtifactDetails = Infer<typeof ArtifactDetails>

export const getArtifact = adminSpec({
  name: 'artifact',
  description: 'Show the versions of group:artifact, and where they run',
  right: 'read:somewhere',
  readOnly: true,
  input: z.strictObject({ artifact: Name, ...InRepository, ...paging(100, 10_000) }),
  output: ArtifactDetails,
  aliases: [{ method: 'GET', path: '/artifacts/{artifact}' }],
})

export const VersionFile = z.object({
  name: z.string(),
  repository: z.string(),
  /** It is served at `/repository/<repository>/<path>`. */
  path: z.string(),
  classifier: Text,
  extension: z.string(),
  bytes: z.int(),
  sha1: z.string(),
  sha256: z.string(),
  ...Provenance,
  blocked: Blocked,
})
export type VersionFile = Infer<typeof VersionFile>

export const VersionDetails = z.object({
  ...Ids,
  version: z.string(),
  repositories: Texts,
  ...Provenance,
  blocked: Blocked,
  packaging: Text,
  /** Of a SNAPSHOT the newest build comes first. At most a thousand of `totalFiles`. */
  files: z.array(VersionFile),
  totalFiles: z.int(),
  deployments: z.array(Deployment),
  /**
   * Relative to the root of the server, if there is such a jar. For a caller with credentials they
   * contain a ticket that opens this one jar for an hour.
   */
  javadocPath: Text,
  sourcesPath: Text,
})
export type VersionDetails = Infer<typeof VersionDetails>

const OfVersion = { artifact: Name, version: Name, ...InRepository }

export const getVersion = adminSpec({
  name: 'version',
  description: 'Show the files of a version, and who deployed them',
  right: 'read:somewhere',
  readOnly: true,
  input: z.strictObject(OfVersion),
  output: VersionDetails,
  aliases: [{ method: 'GET', path: '/artifacts/{artifact}/versions/{version}' }],
})

export const Dependency = z.object({
  ...Ids,
  /** May be a range. Absent if the POM that manages it is not here. */
  version: Text,
  scope: z.string(),
  classifier: Text,
  type: Text,
  isOptional: z.optional(z.boolean()),
  /** This server has the version, so there is a page for it. */
  isHere: z.boolean(),
  blocked: Blocked,
})
export type Dependency = Infer<typeof Dependency>

/** Its URLs are `http:` or `https:`; others are left out. */
export const PomDetails = z.object({
  name: Text,
  description: Text,
  url: Text,
  scmUrl: Text,
  packaging: Text,
  /** It has a `<dependencyManagement>`, or inherits one. */
  managesVersions: z.optional(z.boolean()),
  licenses: z.array(z.object({ name: z.string(), spdx: Text, url: Text })),
  /** `g:a:v`. */
  parent: Text,
  dependencies: z.array(Dependency),
  /** Why this is incomplete: there is no POM, it is malformed, or a parent is not here. */
  problem: Text,
})
export type PomDetails = Infer<typeof PomDetails>

export const getPom = adminSpec({
  name: 'pom',
  description: 'Show licences and dependencies from the effective POM, without upstream requests',
  right: 'read:somewhere',
  readOnly: true,
  input: z.strictObject(OfVersion),
  output: PomDetails,
  aliases: [{ method: 'GET', path: '/artifacts/{artifact}/versions/{version}/pom' }],
})

export const Dependent = z.object({
  ...Ids,
  repository: z.string(),
  /** Its latest version, or the highest that asks for the given one; and what it asks for. */
  version: z.string(),
  requires: Text,
  /** As in the POM, or `parent`, or `import` for a BOM. */
  scope: z.string(),
  blocked: Blocked,
})
export type Dependent = Infer<typeof Dependent>

export const Dependents = z.object({
  dependents: z.array(Dependent),
  next: Text,
  isIndexing: z.boolean(),
})
export type Dependents = Infer<typeof Dependents>

export const listDependents = adminSpec({
  name: 'dependents',
  description: 'List the hosted artifacts that depend on group:artifact, or on one version of it',
  right: 'read:somewhere',
  readOnly: true,
  input: z.strictObject({
    artifact: Name,
    version: z.optional(Name),
    ...InRepository,
    ...paging(50, 500),
  }),
  output: Dependents,
  aliases: [{ method: 'GET', path: '/artifacts/{artifact}/dependents' }],
})

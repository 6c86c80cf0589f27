/** The admin methods of `artifact-repo` for developers: search, browsing and artifact details. */
import * as z from 'zod/mini'
import { adminSpec } from '../slice/index.ts'
import type { Infer } from './endpoint.ts'

const Texts = z.array(z.string())
const OptionalText = z.optional(z.string())

/** A stored path has at most 1,024 bytes, so a longer name cannot match anything. */
const NAME_LENGTH_MAX = 1_024

/** Coordinates or a path. */
const Name = z.string().check(z.minLength(1), z.maxLength(NAME_LENGTH_MAX))

/**
 * A filter for one repository of any type. The default is every repository that the caller may
 * read.
 */
const InRepository = { repository: OptionalText }

const Ids = { groupId: z.string(), artifactId: z.string() }
const FileTotals = { files: z.int(), bytes: z.int() }

/** The block that denies all downloads of a version or file, if there is one. */
const Blocked = z.optional(z.object({ target: z.string(), reason: z.string() }))

/** The default and the largest number of items in a response. */
type PageSize = { readonly defaultLimit: number; readonly limitMax: number }

const SEARCH_PAGE: PageSize = { defaultLimit: 30, limitMax: 200 }
const BROWSE_PAGE: PageSize = { defaultLimit: 100, limitMax: 1_000 }
const VERSIONS_PAGE: PageSize = { defaultLimit: 100, limitMax: 10_000 }
const DEPENDENTS_PAGE: PageSize = { defaultLimit: 50, limitMax: 500 }

/**
 * Returns the paging fields of a request. To get the next page, pass a response's `next` as
 * `after`.
 */
function paging({ defaultLimit, limitMax }: PageSize) {
  return {
    after: OptionalText,
    limit: z._default(z.int().check(z.minimum(1), z.maximum(limitMax)), defaultLimit),
  }
}

export const SearchHit = z.object({
  ...Ids,
  /**
   * The requested version, or the version that contains the matching file or class. Otherwise the
   * highest release that is not blocked, falling back to the highest version.
   */
  version: z.string(),
  /** Number of versions of the artifact. */
  versions: z.int(),
  repositories: Texts,
  name: OptionalText,
  description: OptionalText,
  updatedMs: z.number(),
  blocked: Blocked,
  /** The requested version, if the server does not have it. */
  missingVersion: OptionalText,
  /** Whether `version` is only the highest cached version. The upstream may have newer ones. */
  isHighestCached: z.optional(z.boolean()),
  /** Path of the file that matched a checksum query. */
  path: OptionalText,
  /** The first few matching classes, fully qualified. */
  classes: z.optional(Texts),
})
export type SearchHit = Infer<typeof SearchHit>

export const SearchResponse = z.object({
  /** How the query was interpreted. A `words` query also matches classes. */
  kind: z.enum(['words', 'coordinates', 'checksum', 'class']),
  /** The results, best match first. */
  hits: z.array(SearchHit),
  hasMore: z.boolean(),
  /** Whether indexing is in progress, so results may be incomplete. */
  isIndexing: z.boolean(),
})
export type SearchResponse = Infer<typeof SearchResponse>

/** Query length limit. It has room for a pasted `<dependency>` element with exclusions. */
export const QUERY_LENGTH_MAX = 4_096

export const findArtifacts = adminSpec({
  name: 'find',
  description: 'Search by words, coordinates in any notation, SHA-1, SHA-256 or class name',
  right: 'read:somewhere',
  readOnly: true,
  input: z.strictObject({
    q: z.string().check(z.maxLength(QUERY_LENGTH_MAX)),
    ...InRepository,
    /** Excludes files cached by proxy repositories. */
    hostedOnly: z.optional(z.boolean()),
    limit: paging(SEARCH_PAGE).limit,
  }),
  output: SearchResponse,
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
  /** The entry type. A `directory` is a groupId segment, or holds files outside Maven's layout. */
  kind: z.enum(['directory', 'artifact', 'version', 'file']),
  path: z.string(),
  /** Totals for everything below the entry that the caller may read. */
  ...FileTotals,
  updatedMs: z.number(),
  repositories: Texts,
  /** The `g:a` coordinates, if this is an artifact or version. */
  artifact: OptionalText,
  /** The latest version, if this is an artifact. */
  version: OptionalText,
  /** The number of artifacts below it, if this is a directory. */
  artifacts: z.optional(z.int()),
  blocked: Blocked,
})
export type BrowseEntry = Infer<typeof BrowseEntry>

export const BrowsePage = z.object({
  path: z.string(),
  /** Directories and artifacts by name, then versions in descending order, then files by name. */
  entries: z.array(BrowseEntry),
  /** Number of entries on all pages. */
  total: z.int(),
  next: OptionalText,
  isIndexing: z.boolean(),
})
export type BrowsePage = Infer<typeof BrowsePage>

export const browse = adminSpec({
  name: 'browse',
  description: 'List a directory such as com/acme with sizes and dates',
  right: 'read:somewhere',
  readOnly: true,
  input: z.strictObject({
    path: z._default(z.string().check(z.maxLength(NAME_LENGTH_MAX)), ''),
    ...InRepository,
    ...paging(BROWSE_PAGE),
  }),
  output: BrowsePage,
  aliases: [{ method: 'GET', path: '/browse' }],
})

/** Fields that record who deployed a file, or where it was fetched from. */
const Provenance = {
  timeMs: z.number(),
  /** Who deployed the file. Absent for files fetched from an upstream. */
  publisher: OptionalText,
  /** The file's URL on the upstream of a proxy repository. */
  upstream: OptionalText,
}

export const VersionSummary = z.object({
  version: z.string(),
  repositories: Texts,
  ...FileTotals,
  ...Provenance,
  blocked: Blocked,
})
export type VersionSummary = Infer<typeof VersionSummary>

/** A service or blueprint slice that runs a version of an artifact. */
export const Deployment = z.object({
  kind: z.enum(['blueprint', 'service']),
  name: z.string(),
  slice: OptionalText,
  version: z.string(),
})
export type Deployment = Infer<typeof Deployment>

export const ArtifactDetails = z.object({
  ...Ids,
  /** The highest stored release that the metadata lists, falling back to the highest version. */
  latest: z.string(),
  repositories: Texts,
  /** The versions in descending Maven order. */
  versions: z.array(VersionSummary),
  total: z.int(),
  next: OptionalText,
  /** Where the artifact runs. Empty for callers who may not deploy the artifact. */
  deployments: z.array(Deployment),
  /** Path of the SVG badge, relative to the server root. */
  badgePath: z.string(),
  /**
   * Whether a badge exists. It requires that builds can resolve the artifact from a hosted
   * repository.
   */
  hasBadge: z.optional(z.boolean()),
  /**
   * Whether only proxies have the artifact. If so, `versions` lists only cached versions, and the
   * `library` method lists the rest.
   */
  isProxied: z.optional(z.boolean()),
})
export type ArtifactDetails = Infer<typeof ArtifactDetails>

export const getArtifact = adminSpec({
  name: 'artifact',
  description: 'Show the versions of group:artifact, and where they run',
  right: 'read:somewhere',
  readOnly: true,
  input: z.strictObject({ artifact: Name, ...InRepository, ...paging(VERSIONS_PAGE) }),
  output: ArtifactDetails,
  aliases: [{ method: 'GET', path: '/artifacts/{artifact}' }],
})

export const VersionFile = z.object({
  name: z.string(),
  repository: z.string(),
  /** The file's path. It is served at `/repository/<repository>/<path>`. */
  path: z.string(),
  classifier: OptionalText,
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
  /** Set if the group `public` includes none of these repositories. */
  isOutsidePublic: z.optional(z.boolean()),
  ...Provenance,
  blocked: Blocked,
  packaging: OptionalText,
  /** Up to 1,000 files out of `totalFiles`. For a SNAPSHOT, the newest build comes first. */
  files: z.array(VersionFile),
  totalFiles: z.int(),
  deployments: z.array(Deployment),
  /**
   * Paths for browsing the Javadoc and sources jars, relative to the server root, if the jars
   * exist. For an authenticated caller, each path contains a ticket that opens that jar for an
   * hour.
   */
  javadocPath: OptionalText,
  sourcesPath: OptionalText,
})
export type VersionDetails = Infer<typeof VersionDetails>

const VersionSelector = { artifact: Name, version: Name, ...InRepository }

export const getVersion = adminSpec({
  name: 'version',
  description: 'Show the files of a version, and who deployed them',
  right: 'read:somewhere',
  readOnly: true,
  input: z.strictObject(VersionSelector),
  output: VersionDetails,
  aliases: [{ method: 'GET', path: '/artifacts/{artifact}/versions/{version}' }],
})

export const Dependency = z.object({
  ...Ids,
  /** The version or version range. Absent if the server does not have the POM that manages it. */
  version: OptionalText,
  scope: z.string(),
  classifier: OptionalText,
  type: OptionalText,
  isOptional: z.optional(z.boolean()),
  /** Whether this server has the version, so the console can link to its page. */
  isHere: z.boolean(),
  blocked: Blocked,
})
export type Dependency = Infer<typeof Dependency>

/** Details from an effective POM. URLs other than `http:` and `https:` are omitted. */
export const PomDetails = z.object({
  name: OptionalText,
  description: OptionalText,
  url: OptionalText,
  scmUrl: OptionalText,
  packaging: OptionalText,
  /** Whether the POM has or inherits a `<dependencyManagement>` section. */
  managesVersions: z.optional(z.boolean()),
  licenses: z.array(z.object({ name: z.string(), spdx: OptionalText, url: OptionalText })),
  /** Which of `description`, `url`, `scmUrl` and `licenses` come from a parent POM. */
  inherited: z.optional(Texts),
  /** The parent POM, as `g:a:v`. */
  parent: OptionalText,
  dependencies: z.array(Dependency),
  /** Why the details are incomplete: the POM is missing or malformed, or a parent is missing. */
  problem: OptionalText,
})
export type PomDetails = Infer<typeof PomDetails>

export const getPom = adminSpec({
  name: 'pom',
  description: 'Show licences and dependencies from the effective POM, without upstream requests',
  right: 'read:somewhere',
  readOnly: true,
  input: z.strictObject(VersionSelector),
  output: PomDetails,
  aliases: [{ method: 'GET', path: '/artifacts/{artifact}/versions/{version}/pom' }],
})

export const Dependent = z.object({
  ...Ids,
  repository: z.string(),
  /**
   * The dependent's latest version. If the request names a version of the dependency, this is the
   * dependent's highest version that requires the named version.
   */
  version: z.string(),
  /** The version of the dependency that the dependent's POM declares. */
  requires: OptionalText,
  /** The scope in the POM, `parent` for a parent POM, or `import` for a BOM. */
  scope: z.string(),
  blocked: Blocked,
})
export type Dependent = Infer<typeof Dependent>

export const Dependents = z.object({
  dependents: z.array(Dependent),
  next: OptionalText,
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
    ...paging(DEPENDENTS_PAGE),
  }),
  output: Dependents,
  aliases: [{ method: 'GET', path: '/artifacts/{artifact}/dependents' }],
})

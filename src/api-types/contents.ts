/**
 * The admin methods of `artifact-repo` that list a version's contents, and where a library is used.
 */
import * as z from 'zod/mini'
import { adminSpec } from '../slice/index.ts'
import { AdvisorySetStatus, AdvisorySummary } from './advisories.ts'
import { GAP_WEIGHTS } from './advisories-text.ts'
import type { Infer } from './endpoint.ts'

const Texts = z.array(z.string())
const Text = z.optional(z.string())

/** Coordinates or a path. A path has at most 1,024 bytes. */
const Name = z.string().check(z.minLength(1), z.maxLength(1_024))

/** The ways in which a component can be identified, most reliable first. */
export const EVIDENCE = [
  'itself',
  'class-path',
  'checksum',
  'pom.properties',
  'file-name',
  'sbom',
  'dependency',
] as const
export type Evidence = (typeof EVIDENCE)[number]

/** A library that a version contains, or depends on at runtime. */
export const Component = z.object({
  groupId: z.string(),
  artifactId: z.string(),
  version: z.string(),
  evidence: z.enum(EVIDENCE),
  /** The path to the component: dependencies as `g:a:v`, then files and the paths inside them. */
  chain: Texts,
  /** The dependency path to a component that is both bundled and a dependency. */
  neededBy: z.optional(Texts),
  sha1: Text,
})
export type Component = Infer<typeof Component>

/** A nested jar or Java package that belongs to no known library. */
export const Unidentified = z.object({
  chain: Texts,
  sha1: Text,
  /** The artifactId and version, as guessed from the file name. */
  artifactId: Text,
  version: Text,
  /** The packages of the unidentified classes, such as `org.apache.logging.log4j`. */
  packages: z.optional(Texts),
})
export type Unidentified = Infer<typeof Unidentified>

export const GapWeight = z.enum(GAP_WEIGHTS)
export type GapWeight = Infer<typeof GapWeight>

/**
 * The contents of a version. `components` may be incomplete if there are gaps or unidentified
 * items.
 */
export const Contents = z.object({
  /** One component per `g:a:v`, starting with the version itself. */
  components: z.array(Component),
  unidentified: z.array(Unidentified),
  /** Descriptions of what could not be read, worst first. */
  gaps: Texts,
  /** The kind of the worst gap. Absent if the analysis is complete. */
  worstGap: z.optional(GapWeight),
  /** The version's main file. */
  file: z.optional(z.object({ extension: z.string(), sha1: z.string(), sha256: z.string() })),
})
export type Contents = Infer<typeof Contents>

/** A licence from a POM. `spdx` is an SPDX expression, and is absent if the POM is ambiguous. */
export const Licence = z.object({ name: z.string(), spdx: Text })
export type Licence = Infer<typeof Licence>

export const LicensedComponent = z.extend(Component, { licenses: z.array(Licence) })
export type LicensedComponent = Infer<typeof LicensedComponent>

export const LicensedContents = z.extend(Contents, { components: z.array(LicensedComponent) })
export type LicensedContents = Infer<typeof LicensedContents>

const Sha1 = z.optional(z.string().check(z.regex(/^[0-9a-f]{40}$/)))

/** The raw result of scanning a file, before its libraries are looked up. */
export const Inventory = z.object({
  name: Name,
  /** Version of the inventory format. Absent in inventories that 0.4.0 stored. */
  format: z.optional(z.int()),
  sha1: Sha1,
  /** The file itself, followed by its nested archives. Empty if the file is not an archive. */
  archives: z.array(
    z.object({
      /** The entry names that lead to the archive. Empty for the top-level file. */
      path: z.array(Name),
      /** The archive's checksum. Set only for nested archives. */
      sha1: Sha1,
      /** The `g:a:v` of each `pom.properties` in the archive. */
      declared: z.array(Name),
      /** The `g:a:v` of each component that an embedded SBOM lists. */
      listed: z.optional(z.array(Name)),
      /** The archive's Java packages, truncated to two levels below the organisation. */
      packages: z.optional(z.array(Name)),
      /** The application's main class, from a Spring Boot manifest. */
      startClass: z.optional(Name),
    }),
  ),
  /** The organisation packages of the file's own classes. */
  packages: z.array(Name),
  /** The jar's own embedded POM. */
  pom: z.optional(z.object({ artifact: Name, text: z.string() })),
  gaps: Texts,
  /** Whether the scan stopped before the end of the file. The first gap gives the reason. */
  isAborted: z.optional(z.boolean()),
})
export type Inventory = Infer<typeof Inventory>

/** One build of an application slice, with its instances. */
export const RunningSlice = z.object({
  blueprint: z.string(),
  slice: z.string(),
  artifact: z.string(),
  role: z.enum(['desired', 'canary', 'previous']),
  instances: z.array(z.object({ id: z.string(), node: z.string() })),
})
export type RunningSlice = Infer<typeof RunningSlice>

/** Analysis coverage of the hosted versions that the caller may read. */
export const Coverage = z.object({
  versions: z.int(),
  notIndexed: z.int(),
  /** Number of indexed versions that have gaps or unidentified items. */
  incomplete: z.int(),
  /** Number of incomplete versions, by the kind of their worst gap. */
  byWorstGap: z.optional(z.record(GapWeight, z.int())),
  /** Up to 100 artifacts with incomplete versions, as `g:a`, most recently deployed first. */
  incompleteArtifacts: Texts,
})
export type Coverage = Infer<typeof Coverage>

/**
 * A matching library. If `groupId` is absent, only the file name of an unidentified jar matched.
 */
export const Match = z.extend(Component, { groupId: Text })
export type Match = Infer<typeof Match>

/** The versions of an artifact that include the same library version in the same way. */
export const AffectedVersions = z.object({
  groupId: z.string(),
  artifactId: z.string(),
  repository: z.string(),
  /** Up to 1,000 versions out of `totalVersions`, highest first. */
  versions: Texts,
  totalVersions: z.int(),
  /** The artifact's latest version, if it is affected. */
  latest: Text,
  /** The matching library. Its `chain` applies to the first entry of `versions`. */
  library: Match,
})
export type AffectedVersions = Infer<typeof AffectedVersions>

export const RecentDownload = z.object({
  /** The downloaded version, as `g:a:v`. */
  library: z.string(),
  repository: z.string(),
  /** Number of downloads, excluding POM downloads. */
  downloads: z.int(),
  lastUsedMs: z.number(),
  /**
   * Who downloaded it. Shown only to administrators and to callers who may deploy the library to
   * that repository.
   */
  users: z.optional(z.array(z.object({ name: z.string(), lastUsedMs: z.number() }))),
})
export type RecentDownload = Infer<typeof RecentDownload>

/** Unidentified classes that are in one of the queried library's packages. */
export const SuspectClasses = z.object({
  /** Where the classes are: a running `<blueprint>.<slice>`, or a hosted `g:a`. */
  holder: z.string(),
  /** The hosted repository. Absent for a running slice. */
  repository: Text,
  /** Up to 1,000 versions, highest first. */
  versions: Texts,
  package: z.string(),
  chain: Texts,
})
export type SuspectClasses = Infer<typeof SuspectClasses>

export const Affected = z.object({
  /** For an advisory query, the vulnerability's records. `advisories` describes their source. */
  records: z.optional(z.array(AdvisorySummary)),
  advisories: z.optional(AdvisorySetStatus),
  /** For an advisory query, the fix for each `g:a:v` that is running or in a latest version. */
  upgrades: z.optional(z.array(z.object({ component: z.string(), to: Text, unfixed: z.int() }))),
  running: z.array(z.extend(RunningSlice, { library: Match })),
  /** Other running slices that were only partly analysed, as `<blueprint>.<slice>`. */
  runningIncomplete: Texts,
  hosted: z.array(AffectedVersions),
  /** Number of artifacts on all pages. */
  totalArtifacts: z.int(),
  next: Text,
  /** Up to `limit` suspects out of `totalSuspects`, running slices first. */
  suspects: z.optional(z.array(SuspectClasses)),
  totalSuspects: z.optional(z.int()),
  downloads: z.array(RecentDownload),
  coverage: Coverage,
  /** Whether indexing is in progress, so more versions may exist than `coverage` counts. */
  isIndexing: z.boolean(),
  /** Whether some artifacts, applications or users are hidden by the caller's permissions. */
  isLimited: z.boolean(),
})
export type Affected = Infer<typeof Affected>

export const getAffected = adminSpec({
  name: 'affected',
  description:
    'Show where a library, or a library affected by an advisory, is used: in running applications, hosted versions and downloads',
  right: 'read:somewhere',
  readOnly: true,
  input: z.strictObject({
    target: Name,
    repository: Text,
    after: Text,
    /** Maximum number of hosted artifacts per page. */
    limit: z._default(z.int().check(z.minimum(1), z.maximum(10_000)), 100),
  }),
  output: Affected,
  aliases: [{ method: 'GET', path: '/affected' }],
})

/** A hosted version that was only partly analysed. */
export const PartlyAnalysedVersion = z.object({
  /** The version, as `g:a:v`. */
  artifact: z.string(),
  repository: z.string(),
  worstGap: GapWeight,
  /** The most serious of the `totalDoubts` reasons why the analysis is incomplete. */
  doubt: z.string(),
  totalDoubts: z.int(),
})
export type PartlyAnalysedVersion = Infer<typeof PartlyAnalysedVersion>

export const listGaps = adminSpec({
  name: 'gaps',
  description: 'List hosted versions that could not be fully analysed, worst first',
  right: 'read:somewhere',
  readOnly: true,
  input: z.strictObject({
    repository: Text,
    limit: z._default(z.int().check(z.minimum(1), z.maximum(10_000)), 100),
  }),
  output: z.object({
    versions: z.array(PartlyAnalysedVersion),
    coverage: Coverage,
    isIndexing: z.boolean(),
  }),
})

const VersionSelector = z.strictObject({ artifact: Name, version: Name, repository: Text })

/**
 * An option that considers only the version's own files and bundled libraries, not its
 * dependencies.
 */
export const OwnOnly = { ownOnly: z.optional(z.boolean()) }

export const getContents = adminSpec({
  name: 'contents',
  description: 'List the libraries that a version contains or depends on, with their licences',
  right: 'read:somewhere',
  readOnly: true,
  input: z.strictObject({ ...VersionSelector.shape, ...OwnOnly }),
  output: LicensedContents,
  aliases: [{ method: 'GET', path: '/artifacts/{artifact}/versions/{version}/contents' }],
})

export const getRunningContents = adminSpec({
  name: 'running-contents',
  description: "List the libraries used by an application's slices, with their licences",
  right: 'read:somewhere',
  readOnly: true,
  input: z.strictObject({ blueprint: Name }),
  output: z.object({ slices: z.array(z.extend(RunningSlice, { contents: LicensedContents })) }),
})

export const getSbom = adminSpec({
  name: 'sbom',
  description: 'Get a CycloneDX 1.6 SBOM for a version, with licences and findings',
  right: 'read:somewhere',
  readOnly: true,
  input: VersionSelector,
  output: z.looseObject({
    bomFormat: z.string(),
    specVersion: z.string(),
    version: z.int(),
    metadata: z.looseObject({
      properties: z.array(z.object({ name: z.string(), value: z.string() })),
    }),
  }),
  aliases: [{ method: 'GET', path: '/artifacts/{artifact}/versions/{version}/sbom' }],
})

/** The admin methods of `artifact-repo` that say what a version contains, and who has a library. */
import * as z from 'zod/mini'
import { adminSpec } from '../slice/index.ts'
import { AdvisorySummary, SetStatus } from './advisories.ts'
import { GAP_WEIGHTS } from './advisories-text.ts'
import type { Infer } from './endpoint.ts'

const Texts = z.array(z.string())
const Text = z.optional(z.string())

/** Coordinates or a path, which has at most 1,024 bytes. */
const Name = z.string().check(z.minLength(1), z.maxLength(1_024))

/** How a component is known, the most certain first. */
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

/** A library that a version contains, or needs when it runs. */
export const Component = z.object({
  groupId: z.string(),
  artifactId: z.string(),
  version: z.string(),
  evidence: z.enum(EVIDENCE),
  /** The steps that lead to it: dependencies as `g:a:v`, then files and the paths inside them. */
  chain: Texts,
  /** Of one that is packed and also a dependency: the dependencies that bring it. */
  neededBy: z.optional(Texts),
  sha1: Text,
})
export type Component = Infer<typeof Component>

/** A nested jar, or a package of classes, that belongs to no known library. */
export const Unidentified = z.object({
  chain: Texts,
  sha1: Text,
  /** What the name of its file suggests. */
  artifactId: Text,
  version: Text,
  /** The packages of its unknown classes, such as `org.apache.logging.log4j`. */
  packages: z.optional(Texts),
})
export type Unidentified = Infer<typeof Unidentified>

export const GapWeight = z.enum(GAP_WEIGHTS)
export type GapWeight = Infer<typeof GapWeight>

/** With anything unidentified, or any gap, the components are not known to be all. */
export const Contents = z.object({
  /** One for each `g:a:v`. The version itself is the first. */
  components: z.array(Component),
  unidentified: z.array(Unidentified),
  /** Clauses that say what could not be read, worst first. */
  gaps: Texts,
  /** The weight of the worst gap. Absent when all is known. */
  worstGap: z.optional(GapWeight),
  /** The version's main file. */
  file: z.optional(z.object({ extension: z.string(), sha1: z.string(), sha256: z.string() })),
})
export type Contents = Infer<typeof Contents>

/** `spdx` is an SPDX expression. It is absent where the POM's words leave the licence open. */
export const Licence = z.object({ name: z.string(), spdx: Text })
export type Licence = Infer<typeof Licence>

export const LicensedComponent = z.extend(Component, { licenses: z.array(Licence) })
export type LicensedComponent = Infer<typeof LicensedComponent>

export const LicensedContents = z.extend(Contents, { components: z.array(LicensedComponent) })
export type LicensedContents = Infer<typeof LicensedContents>

const Sha1 = z.optional(z.string().check(z.regex(/^[0-9a-f]{40}$/)))

/** What was read from a file, before anything is looked up. */
export const Inventory = z.object({
  name: Name,
  /** Absent from 0.4.0, which skips entries by their names. */
  format: z.optional(z.int()),
  sha1: Sha1,
  /** The file itself, and then the archives inside it. Empty when it is no archive. */
  archives: z.array(
    z.object({
      /** The entries that lead to it. Empty for the jar itself. */
      path: z.array(Name),
      /** Only of a nested archive. */
      sha1: Sha1,
      /** `g:a:v` of each `pom.properties`. */
      declared: z.array(Name),
      /** `g:a:v` of each component of an SBOM in it. */
      listed: z.optional(z.array(Name)),
      /** The packages of its classes, down to two levels below the organisation. */
      packages: z.optional(z.array(Name)),
      /** The application's class, by the manifest of Spring Boot. */
      startClass: z.optional(Name),
    }),
  ),
  /** The organisations of the file's own classes, which a node of 0.4.0 requires. */
  packages: z.array(Name),
  /** The POM that the jar has of itself. */
  pom: z.optional(z.object({ artifact: Name, text: z.string() })),
  gaps: Texts,
  /** The scan stopped before the file's end, for the reason in the first gap. */
  isAborted: z.optional(z.boolean()),
})
export type Inventory = Infer<typeof Inventory>

/** One build of a slice of an application. */
export const RunningSlice = z.object({
  blueprint: z.string(),
  slice: z.string(),
  artifact: z.string(),
  role: z.enum(['desired', 'canary', 'previous']),
  instances: z.array(z.object({ id: z.string(), node: z.string() })),
})
export type RunningSlice = Infer<typeof RunningSlice>

/** The hosted versions that the caller may read. */
export const Coverage = z.object({
  versions: z.int(),
  notIndexed: z.int(),
  /** Indexed, with gaps or with something unidentified. */
  incomplete: z.int(),
  /** The incomplete versions by the weight of their worst gap. */
  byWorstGap: z.optional(z.record(GapWeight, z.int())),
  /** `g:a` of the artifacts that those belong to, the latest deploy first; at most a hundred. */
  incompleteArtifacts: Texts,
})
export type Coverage = Infer<typeof Coverage>

/** A library that was found. Without `groupId` only the name of an unidentified jar matches. */
export const Match = z.extend(Component, { groupId: Text })
export type Match = Infer<typeof Match>

/** The versions of one artifact that have the same version of the library in the same way. */
export const AffectedVersions = z.object({
  groupId: z.string(),
  artifactId: z.string(),
  repository: z.string(),
  /** The highest first; at most a thousand of `totalVersions`. */
  versions: Texts,
  totalVersions: z.int(),
  /** The artifact's latest version, if it is among them. */
  latest: Text,
  /** With the chain of the first of `versions`. */
  library: Match,
})
export type AffectedVersions = Infer<typeof AffectedVersions>

export const RecentDownload = z.object({
  /** `g:a:v`. */
  library: z.string(),
  repository: z.string(),
  /** Without those of the POM. */
  downloads: z.int(),
  lastUsedMs: z.number(),
  /** Only for callers who may deploy the library there, and for administrators. */
  users: z.optional(z.array(z.object({ name: z.string(), lastUsedMs: z.number() }))),
})
export type RecentDownload = Infer<typeof RecentDownload>

/** Classes of no known library, in a package of the library that was asked for. */
export const SuspectClasses = z.object({
  /** `<blueprint>.<slice>` of what runs, or `g:a` of what is hosted. */
  holder: z.string(),
  /** Absent for what runs. */
  repository: Text,
  /** The highest first; at most a thousand. */
  versions: Texts,
  package: z.string(),
  chain: Texts,
})
export type SuspectClasses = Infer<typeof SuspectClasses>

export const Affected = z.object({
  /** If an advisory was asked for: the records of that flaw, and the set that they are from. */
  records: z.optional(z.array(AdvisorySummary)),
  advisories: z.optional(SetStatus),
  running: z.array(z.extend(RunningSlice, { library: Match })),
  /** `<blueprint>.<slice>` of others, whose contents are not fully known. */
  runningIncomplete: Texts,
  hosted: z.array(AffectedVersions),
  /** The artifacts of all pages. */
  totalArtifacts: z.int(),
  next: Text,
  /** Those that run first; at most `limit` of `totalSuspects`. */
  suspects: z.optional(z.array(SuspectClasses)),
  totalSuspects: z.optional(z.int()),
  downloads: z.array(RecentDownload),
  coverage: Coverage,
  /** Artifacts are being indexed, so more versions may exist than `coverage` counts. */
  isIndexing: z.boolean(),
  /** The caller's rights leave out some artifacts, applications or users. */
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
    /** Of hosted artifacts. */
    limit: z._default(z.int().check(z.minimum(1), z.maximum(10_000)), 100),
  }),
  output: Affected,
  aliases: [{ method: 'GET', path: '/affected' }],
})

/** A hosted version that is only partly known. */
export const PartlyKnown = z.object({
  /** `g:a:v` */
  artifact: z.string(),
  repository: z.string(),
  worstGap: GapWeight,
  /** The worst of `totalDoubts`. */
  doubt: z.string(),
  totalDoubts: z.int(),
})
export type PartlyKnown = Infer<typeof PartlyKnown>

export const listGaps = adminSpec({
  name: 'gaps',
  description: 'List hosted versions that could not be fully analysed, worst first',
  right: 'read:somewhere',
  readOnly: true,
  input: z.strictObject({
    repository: Text,
    limit: z._default(z.int().check(z.minimum(1), z.maximum(10_000)), 100),
  }),
  output: z.object({ versions: z.array(PartlyKnown), coverage: Coverage, isIndexing: z.boolean() }),
})

const OfVersion = z.strictObject({ artifact: Name, version: Name, repository: Text })

/** Considers only the version's own files and what they bundle, without its dependencies. */
export const OwnOnly = { ownOnly: z.optional(z.boolean()) }

export const getContents = adminSpec({
  name: 'contents',
  description: 'List the libraries that a version contains or depends on, with their licences',
  right: 'read:somewhere',
  readOnly: true,
  input: z.strictObject({ ...OfVersion.shape, ...OwnOnly }),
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
  input: OfVersion,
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

/** The admin methods of `artifact-repo` that match advisories against the contents of versions. */
import * as z from 'zod/mini'
import { adminSpec } from '../slice/index.ts'
import { AdvisorySetStatus, AdvisorySummary, Finding, Severity } from './advisories.ts'
import { Coverage, GapWeight, Inventory, OwnOnly, RunningSlice } from './contents.ts'
import type { Infer } from './endpoint.ts'

const Texts = z.array(z.string())
const Name = z.string().check(z.minLength(1), z.maxLength(1_024))

/** The slices and artifacts that use a library, excluding those whose findings are dismissed. */
const Holders = {
  /** Running slices, as `<blueprint>.<slice>`. */
  running: Texts,
  /** The first ten hosted artifacts, as `g:a`. */
  artifacts: Texts,
  totalArtifacts: z.int(),
  totalVersions: z.int(),
}

export const ListedFinding = z.extend(Finding, Holders)
export type ListedFinding = Infer<typeof ListedFinding>

export const Upgrade = z.object({
  /** The version to upgrade, as `g:a:v`. */
  component: z.string(),
  /**
   * The lowest higher version that has no fixable advisory. Absent if none of the component's
   * advisories has a fix.
   */
  to: z.optional(z.string()),
  /** Number of advisories that remain after the upgrade. */
  unfixed: z.int(),
  /** The block on the component. */
  blocked: z.optional(z.object({ target: z.string(), reason: z.string() })),
  /**
   * The vulnerable libraries with the component's groupId and version, as `g:a`, and the lowest
   * version that exists for all of them and has no fixable advisory.
   */
  family: z.optional(z.object({ libraries: z.array(z.string()), to: z.string() })),
})
export type Upgrade = Infer<typeof Upgrade>

/** The open findings in all versions of a library. */
export const ListedLibrary = z.object({
  /** The library, as `g:a`. */
  library: z.string(),
  isProbable: z.optional(z.boolean()),
  /** Severity of the worst advisory, which is the first entry of `advisories`. */
  severity: Severity,
  advisories: z.array(AdvisorySummary),
  /** One upgrade for each version with findings, lowest version first. */
  upgrades: z.array(Upgrade),
  ...Holders,
})
export type ListedLibrary = Infer<typeof ListedLibrary>

export const listFindings = adminSpec({
  name: 'findings',
  description: 'List advisories for running and hosted artifacts, most severe first',
  right: 'read:somewhere',
  readOnly: true,
  input: z.strictObject({
    /** Limits the findings to running applications. */
    running: z.optional(z.boolean()),
    /** Limits the hosted versions to each artifact's latest. */
    latest: z.optional(z.boolean()),
    /** The lowest severity to list. */
    severity: z.optional(Severity),
    /** Limits the findings to a blueprint, or to an artifact, given as `g:a` or its artifactId. */
    application: z.optional(Name),
    repository: z.optional(Name),
    limit: z._default(z.int().check(z.minimum(1), z.maximum(10_000)), 100),
  }),
  output: z.object({
    findings: z.array(ListedFinding),
    total: z.int(),
    /** The same findings, grouped by library. `limit` applies to each list. */
    libraries: z.optional(z.array(ListedLibrary)),
    totalLibraries: z.optional(z.int()),
    /** Number of findings that are dismissed everywhere they occur. */
    dismissed: z.int(),
    /** Sentences that describe what was not checked. */
    doubts: Texts,
    coverage: z.optional(Coverage),
    advisories: z.optional(AdvisorySetStatus),
  }),
})

export const FindingSummary = z.object({
  /** Number of libraries with open findings, and the severity of the worst finding. */
  libraries: z.int(),
  severity: z.optional(Severity),
  /** The libraries by their worst finding, most severe first. */
  bySeverity: z.optional(z.array(z.object({ severity: Severity, libraries: z.int() }))),
  /** Whether everything was checked. The method `findings` describes what was not. */
  isComplete: z.boolean(),
  /** When the findings were counted. A count that took long is reused for a while. */
  countedMs: z.number(),
})
export type FindingSummary = Infer<typeof FindingSummary>

export const summarizeFindings = adminSpec({
  name: 'finding-summary',
  description: 'Count the vulnerable libraries in running applications and latest releases',
  right: 'read:somewhere',
  readOnly: true,
  input: z.strictObject({}),
  /** Both fields are absent if no advisories are loaded. */
  output: z.object({
    summary: z.optional(FindingSummary),
    advisories: z.optional(AdvisorySetStatus),
  }),
})

/** A finding whose `where` describes how the checked artifact includes the component. */
export const LocatedFinding = z.extend(Finding, { where: z.string() })
export type LocatedFinding = Infer<typeof LocatedFinding>

export const AdvisoryCheck = z.object({
  /** The findings, worst first, including dismissed findings. */
  findings: z.array(LocatedFinding),
  /**
   * Findings that match only by file name. They are listed separately, because clients fail a build
   * on `findings`.
   */
  probable: z.optional(z.array(LocatedFinding)),
  /** One upgrade for each component with an open finding. */
  upgrades: z.optional(z.array(Upgrade)),
  components: z.int(),
  /** Descriptions of what could not be checked, worst first. */
  doubts: Texts,
  worstGap: z.optional(GapWeight),
})
export type AdvisoryCheck = Infer<typeof AdvisoryCheck>

/**
 * The result for one artifact. If `advisories` is absent, none are loaded and nothing was checked.
 */
const CheckedArtifact = z.extend(AdvisoryCheck, { advisories: z.optional(AdvisorySetStatus) })

/** Fetches dependencies that are not stored, if a proxy has already supplied their groupId. */
const FetchMissing = { fetchMissing: z.optional(z.boolean()) }

export const checkVersion = adminSpec({
  name: 'check-version',
  description: 'List advisories for a version, its contents and its dependencies',
  right: 'read:somewhere',
  readOnly: true,
  input: z.strictObject({
    artifact: Name,
    version: Name,
    repository: z.optional(Name),
    ...OwnOnly,
    ...FetchMissing,
  }),
  output: CheckedArtifact,
})

/** The request body of `check-jar`. `as` gives the `g:a:v` under which the file was built. */
export const SentInventory = z.extend(Inventory, { as: z.optional(Name), ...FetchMissing })
export type SentInventory = Infer<typeof SentInventory>

export const checkJar = adminSpec({
  name: 'check-jar',
  description:
    'List advisories for a jar that is not stored on the server. The request body is a JSON inventory of what the jar contains',
  right: 'read:somewhere',
  readOnly: true,
  streams: 'request',
  input: z.object({}),
  output: CheckedArtifact,
})

export const checkApplication = adminSpec({
  name: 'check-application',
  description: 'List the advisories for each slice of an application',
  right: 'read:somewhere',
  readOnly: true,
  input: z.strictObject({ blueprint: Name }),
  output: z.object({
    slices: z.array(z.extend(RunningSlice, AdvisoryCheck.shape)),
    advisories: z.optional(AdvisorySetStatus),
  }),
})

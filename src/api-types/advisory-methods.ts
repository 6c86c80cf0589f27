/** The admin methods of `artifact-repo` for advisories, their updates and dismissals. */
import * as z from 'zod/mini'
import { adminSpec } from '../slice/index.ts'
import { AdvisorySetStatus, AdvisorySummary, Dismissal, Exemption } from './advisories.ts'
import { JUSTIFICATIONS } from './advisories-text.ts'
import type { Infer } from './endpoint.ts'
import { REFUSABLE } from './repository-settings.ts'

const Texts = z.array(z.string())

/** Short, non-empty text, such as coordinates, an advisory name or an expiry. */
const Name = z.string().check(z.trim(), z.minLength(1), z.maxLength(1_024))

export const AdvisoryUpdate = z.object({
  advisories: AdvisorySetStatus,
  isChanged: z.boolean(),
  /** Number of records in the previous set. */
  previousRecords: z.optional(z.int()),
  /** Number of files in the export that were skipped because they do not follow OSV's schema. */
  unreadable: z.int(),
  /** The first files that were skipped or have an unreadable severity, each with the reason. */
  problems: z.optional(z.array(z.string())),
})
export type AdvisoryUpdate = Infer<typeof AdvisoryUpdate>

/** Accepts a new set even if it has fewer than half as many records as the current set. */
const Force = z.optional(z.boolean())

export const downloadAdvisories = adminSpec({
  name: 'download-advisories',
  description: 'Replace the advisories with an OSV export from a URL',
  right: 'administer',
  audit: { action: 'update' },
  input: z.strictObject({
    url: z.url({ protocol: /^https?$/ }).check(z.maxLength(2_000)),
    /** Whether to repeat the download daily. If absent, the setting is unchanged. */
    daily: z.optional(z.boolean()),
    force: Force,
  }),
  usage: 'The url must start with http:// or https:// and point to a ZIP file of OSV records.',
  output: AdvisoryUpdate,
})

export const uploadAdvisories = adminSpec({
  name: 'upload-advisories',
  description: 'Replace the advisories with the zipped OSV export in the request body',
  right: 'administer',
  audit: { action: 'update' },
  streams: 'request',
  input: z.strictObject({
    name: z._default(z.string().check(z.maxLength(255)), 'all.zip'),
    force: Force,
  }),
  output: AdvisoryUpdate,
  aliases: [{ method: 'PUT', path: '/advisories' }],
})

export const stopDailyAdvisories = adminSpec({
  name: 'stop-daily-advisories',
  description: 'Disable the daily advisory download',
  right: 'administer',
  audit: { action: 'stop', subject: 'daily update of advisories' },
  input: z.strictObject({}),
  output: z.object({ wasDaily: z.boolean() }),
})

export const getAdvisoryStatus = adminSpec({
  name: 'advisory-status',
  description: 'Show which advisories are loaded, and their age',
  right: 'read:somewhere',
  readOnly: true,
  input: z.strictObject({}),
  output: z.object({
    advisories: z.optional(AdvisorySetStatus),
    /** URL of the last download. Shown only to administrators. */
    url: z.optional(z.string()),
  }),
})

export const AdvisoryDetails = z.extend(AdvisorySummary, {
  /** Untrusted Markdown from the advisory's authors. Display it as plain text. */
  details: z.string(),
  publishedMs: z.optional(z.number()),
  modifiedMs: z.optional(z.number()),
  /** CVSS vectors. */
  scores: Texts,
  /** Reference URLs, limited to http and https. */
  references: Texts,
  packages: z.array(
    z.object({
      name: z.string(),
      affected: Texts,
      /** The affected versions as a Maven range, as a block takes it. */
      range: z.optional(z.string()),
      fixedIn: Texts,
    }),
  ),
  attribution: z.string(),
})
export type AdvisoryDetails = Infer<typeof AdvisoryDetails>

export const getAdvisory = adminSpec({
  name: 'advisory',
  description: "Show a vulnerability's records, by ID or by an alias such as a CVE",
  right: 'read:somewhere',
  readOnly: true,
  input: z.strictObject({ name: Name }),
  output: z.object({
    records: z.array(AdvisoryDetails),
    advisories: z.optional(AdvisorySetStatus),
  }),
})

export const dismissFinding = adminSpec({
  name: 'dismiss',
  description: 'Temporarily dismiss an advisory for an artifact',
  right: 'administer',
  audit: { action: 'dismiss' },
  input: z.strictObject({
    advisory: Name,
    artifact: Name,
    reason: z.string().check(z.trim(), z.minLength(1), z.maxLength(500)),
    /** Expiry, as a duration such as `90d` or a last valid day in UTC such as `2030-01-31`. */
    until: Name,
    justification: z.optional(z.enum(JUSTIFICATIONS)),
  }),
  output: z.object({
    dismissal: Dismissal,
    /**
     * Whether the artifact is the affected library, so the dismissal applies wherever it is used.
     */
    isLibrary: z.boolean(),
    warnings: Texts,
  }),
})

export const undismissFinding = adminSpec({
  name: 'undismiss',
  description: 'Revoke a dismissal',
  right: 'administer',
  audit: { action: 'undismiss' },
  input: z.strictObject({ advisory: Name, artifact: Name }),
  output: z.object({ dismissals: z.array(Dismissal) }),
})

export const listDismissals = adminSpec({
  name: 'dismissals',
  description: 'List active and expired dismissals, oldest first',
  right: 'read:somewhere',
  readOnly: true,
  input: z.strictObject({}),
  output: z.object({ dismissals: z.array(z.extend(Dismissal, { hasEnded: z.boolean() })) }),
})

export const getVex = adminSpec({
  name: 'vex',
  description: 'Export active dismissals as an OpenVEX 0.2.0 document',
  right: 'read:somewhere',
  readOnly: true,
  input: z.strictObject({ author: z.optional(Name) }),
  output: z.record(z.string(), z.unknown()),
})

/** Limit on exemptions per request, so that they fit into one control state write. */
export const EXEMPTIONS_PER_REQUEST_MAX = 50

/** A list of versions, each as `g:a:v`. */
const Components = z.array(Name).check(z.minLength(1), z.maxLength(EXEMPTIONS_PER_REQUEST_MAX))

export const exemptVersions = adminSpec({
  name: 'exempt',
  description:
    'Temporarily allow downloads of versions that have advisories; the advisories are still reported',
  right: 'administer',
  audit: { action: 'exempt' },
  input: z.strictObject({
    components: Components,
    reason: dismissFinding.input.shape.reason,
    /** Expiry, as a duration such as `90d` or a last valid day in UTC such as `2030-01-31`. */
    until: Name,
  }),
  output: z.object({ exemptions: z.array(Exemption), warnings: Texts }),
})

export const unexemptVersion = adminSpec({
  name: 'unexempt',
  description: 'Revoke an advisory exemption',
  right: 'administer',
  audit: { action: 'unexempt' },
  input: z.strictObject({ component: Name }),
  output: z.object({ exemption: Exemption }),
})

export const listExemptions = adminSpec({
  name: 'exemptions',
  description: 'List active and expired advisory exemptions, oldest first',
  right: 'read:somewhere',
  readOnly: true,
  input: z.strictObject({}),
  output: z.object({ exemptions: z.array(z.extend(Exemption, { hasEnded: z.boolean() })) }),
})

/** A version whose jar a repository would reject, with the users who have downloaded it. */
export const RefusedVersion = z.object({
  component: z.string(),
  /** The most severe advisory that causes the rejection. */
  advisory: AdvisorySummary,
  /** The next version that would not be rejected, if the advisories name a fix. */
  fixedIn: z.optional(z.string()),
  downloads: z.int(),
  lastUsedMs: z.number(),
  users: Texts,
})
export type RefusedVersion = Infer<typeof RefusedVersion>

export const previewRefusal = adminSpec({
  name: 'preview-refusal',
  description:
    'Preview which users would be affected if a proxy rejected versions that have advisories',
  right: 'administer',
  readOnly: true,
  input: z.strictObject({ repository: Name, refuse: z.array(z.enum(REFUSABLE)) }),
  usage: `The request body must specify "repository" and "refuse". Set "refuse" to one or more of: ${REFUSABLE.join(', ')}.`,
  output: z.object({
    /** Number of days of download history that were examined. */
    days: z.int(),
    /** The 1,000 most recently used versions, out of `totalVersions`. */
    versions: z.array(RefusedVersion),
    totalVersions: z.int(),
    users: Texts,
    advisories: z.optional(AdvisorySetStatus),
  }),
})

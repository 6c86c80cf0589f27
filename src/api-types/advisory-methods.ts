/** The admin methods of `artifact-repo` for advisories, their updates and dismissals. */
import * as z from 'zod/mini'
import { adminSpec } from '../slice/index.ts'
import { AdvisorySummary, Dismissal, Exemption, SetStatus } from './advisories.ts'
import { JUSTIFICATIONS } from './advisories-text.ts'
import type { Infer } from './endpoint.ts'
import { REFUSABLE } from './repository-settings.ts'

const Texts = z.array(z.string())

/** Coordinates, or the name of an advisory. */
const Name = z.string().check(z.trim(), z.minLength(1), z.maxLength(1_024))

export const Updated = z.object({
  advisories: SetStatus,
  isChanged: z.boolean(),
  /** Of the set before. */
  previousRecords: z.optional(z.int()),
  /** Files of the export that do not follow OSV's schema, and were left out. */
  unreadable: z.int(),
})
export type Updated = Infer<typeof Updated>

/** Takes a set even if it has less than half the records of the current one. */
const Force = z.optional(z.boolean())

export const downloadAdvisories = adminSpec({
  name: 'download-advisories',
  description: 'Replace the advisories with an OSV export from a URL',
  right: 'administer',
  audit: { action: 'update' },
  input: z.strictObject({
    url: z.url({ protocol: /^https?$/ }).check(z.maxLength(2_000)),
    /** Whether to repeat it every day. By default that stays as it is. */
    daily: z.optional(z.boolean()),
    force: Force,
  }),
  usage: 'The url must start with http:// or https:// and point to a ZIP file of OSV records.',
  output: Updated,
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
  output: Updated,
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
    advisories: z.optional(SetStatus),
    /** Of the last download. Only for administrators. */
    url: z.optional(z.string()),
  }),
})

export const AdvisoryDetails = z.extend(AdvisorySummary, {
  /** Markdown by its authors. Show it as text. */
  details: z.string(),
  publishedMs: z.optional(z.number()),
  modifiedMs: z.optional(z.number()),
  /** CVSS vectors. */
  scores: Texts,
  /** Only those of http and https. */
  references: Texts,
  packages: z.array(z.object({ name: z.string(), affected: Texts, fixedIn: Texts })),
  attribution: z.string(),
})
export type AdvisoryDetails = Infer<typeof AdvisoryDetails>

export const getAdvisory = adminSpec({
  name: 'advisory',
  description: "Show a vulnerability's records, by ID or by an alias such as a CVE",
  right: 'read:somewhere',
  readOnly: true,
  input: z.strictObject({ name: Name }),
  output: z.object({ records: z.array(AdvisoryDetails), advisories: z.optional(SetStatus) }),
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
    /** A time such as `90d`, or a last day such as `2030-01-31`, in UTC. */
    until: Name,
    justification: z.optional(z.enum(JUSTIFICATIONS)),
  }),
  output: z.object({
    dismissal: Dismissal,
    /** The artifact is the affected library, so the dismissal holds wherever that is. */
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

/** One write of the control state takes so many. */
export const EXEMPTIONS_AT_ONCE = 50

/** Each is `g:a:v`. */
const Components = z.array(Name).check(z.minLength(1), z.maxLength(EXEMPTIONS_AT_ONCE))

export const exemptVersions = adminSpec({
  name: 'exempt',
  description:
    'Temporarily allow downloads of versions that have advisories; the advisories are still reported',
  right: 'administer',
  audit: { action: 'exempt' },
  input: z.strictObject({
    components: Components,
    reason: dismissFinding.input.shape.reason,
    /** A time such as `90d`, or a last day such as `2030-01-31`, in UTC. */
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

/** A version whose jar a repository would refuse, and who has downloaded it. */
export const RefusedVersion = z.object({
  component: z.string(),
  /** The worst of those that it is refused for. */
  advisory: AdvisorySummary,
  /** The next version that is not refused, as far as the advisories name one. */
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
    /** The days of downloads that were looked at. */
    days: z.int(),
    /** The most recently used thousand of `totalVersions`. */
    versions: z.array(RefusedVersion),
    totalVersions: z.int(),
    users: Texts,
    advisories: z.optional(SetStatus),
  }),
})

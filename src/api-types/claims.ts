/** The admin methods of `artifact-repo` for the claims against dependency confusion. */
import * as z from 'zod/mini'
import { adminSpec, type Immutable } from '../slice/index.ts'

/** A groupId or `group:artifact`. A path has at most 1,024 bytes. */
const Target = z.string().check(z.minLength(1), z.maxLength(1_024))

const Claim = z.object({
  target: z.string(),
  kind: z.enum(['artifact', 'group']),
  /** False for a target that is only shared. */
  isClaimed: z.boolean(),
  /** Where, by whom and when the file was deployed that made the claim. */
  repository: z.string(),
  by: z.string(),
  timeMs: z.number(),
  /** The proxy repositories that may supply it too. */
  sharedWith: z.array(z.string()),
  /** The proxy repositories that have copies of it, and are not asked for more. */
  hides: z.array(z.string()),
})
export type Claim = Immutable<z.infer<typeof Claim>>

export const listClaims = adminSpec({
  name: 'claims',
  description: 'List artifacts and groupIds that are never requested from upstreams',
  right: 'read:somewhere',
  readOnly: true,
  input: z.strictObject({
    /** A group with all below it, or an artifact with its group. */
    target: z.optional(Target),
    /** The `next` of the page before. */
    after: z.optional(Target),
  }),
  output: z.object({
    claims: z.array(Claim),
    next: z.optional(z.string()),
    /** False while stored files are searched for claims. Those hold before they are listed. */
    isComplete: z.boolean(),
  }),
})

export const removeClaim = adminSpec({
  name: 'remove-claim',
  description: 'Remove the claim that stops an artifact or group from being fetched from upstreams',
  right: 'administer',
  audit: { action: 'unclaim', subject: '{target}' },
  input: z.strictObject({ target: Target }),
  output: z.object({
    target: z.string(),
    /** The artifact's group, if that is still claimed. */
    claimedGroup: z.optional(z.string()),
    /** The one of `private_groups` that still covers it. */
    privateGroup: z.optional(z.string()),
  }),
})

const Sharing = { target: Target, upstream: z.string() }

export const shareClaim = adminSpec({
  name: 'share-claim',
  description: 'Allow one proxy repository to fetch a claimed artifact or groupId',
  right: 'administer',
  audit: { action: 'share', subject: '{target} with {upstream}' },
  input: z.strictObject(Sharing),
  output: z.object(Sharing),
})

export const unshareClaim = adminSpec({
  name: 'unshare-claim',
  description: 'Stop allowing a proxy repository to fetch a claimed artifact or groupId',
  right: 'administer',
  audit: { action: 'unshare', subject: '{target} with {upstream}' },
  input: z.strictObject(Sharing),
  output: z.object(Sharing),
})

export const listStoppedCopies = adminSpec({
  name: 'stopped-copies',
  description: 'List cached files that the `private_groups` setting hides from builds',
  right: 'administer',
  readOnly: true,
  input: z.strictObject({}),
  output: z.object({
    copies: z.array(z.object({ repository: z.string(), path: z.string(), timeMs: z.number() })),
    isComplete: z.boolean(),
  }),
})

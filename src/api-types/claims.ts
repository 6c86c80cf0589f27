/** The admin methods of `artifact-repo` for claims, which prevent dependency confusion. */
import * as z from 'zod/mini'
import { adminSpec, type Immutable } from '../slice/index.ts'

/** The groupId under which `aether run` stores jars. Its claim hides no library. */
export const RUN_GROUP = 'run'

/** A groupId, `group:artifact` or `organisation.*`, limited to the 1,024 bytes of a path. */
const Target = z.string().check(z.minLength(1), z.maxLength(1_024))

const Claim = z.object({
  /** A group that ends in `.*` is an organisation, and includes its subgroups. */
  target: z.string(),
  kind: z.enum(['artifact', 'group']),
  /** Whether the target is claimed. False if it is only shared. */
  isClaimed: z.boolean(),
  /** The repository, user and time of the deployment that created the claim. */
  repository: z.string(),
  by: z.string(),
  timeMs: z.number(),
  /** The proxy repositories that may also supply the target. */
  sharedWith: z.array(z.string()),
  /** The proxy repositories that have cached copies of the target, but may not fetch more. */
  hides: z.array(z.string()),
  /**
   * Whether Central already publishes the target. It is `decided` if an administrator has claimed
   * it or its organisation. This and the following fields are absent before version 0.13.0.
   */
  check: z.optional(z.enum(['unanswered', 'published', 'absent', 'decided'])),
  /**
   * The proxy repositories whose public versions the claim may hide, Central's first. It is empty
   * if the claim is shared, or unless `check` is `unanswered` or `published`.
   */
  mayHide: z.optional(z.array(z.string())),
  /** In-house upstreams that go on supplying the artifacts that were not deployed here. */
  suppliedBy: z.optional(z.array(z.string())),
  /**
   * The target's organisation, such as `com.acme.*`, or its groupId if it has none. It is `public`
   * if it is a large publisher, or if an administrator has removed or shared its claim.
   */
  organisation: z.optional(
    z.object({ name: z.string(), state: z.enum(['claimed', 'open', 'public']) }),
  ),
})
export type Claim = Immutable<z.infer<typeof Claim>>

export const listClaims = adminSpec({
  name: 'claims',
  description: 'List artifacts and groupIds that are never requested from upstreams',
  right: 'read:somewhere',
  readOnly: true,
  input: z.strictObject({
    /** Selects a groupId with everything below it, or an artifact together with its groupId. */
    target: z.optional(Target),
    /** The `next` value of the previous page. */
    after: z.optional(Target),
  }),
  output: z.object({
    claims: z.array(Claim),
    next: z.optional(z.string()),
    /**
     * False while stored files are being scanned for claims. Claims apply even before they are
     * listed.
     */
    isComplete: z.boolean(),
  }),
})

export const addClaim = adminSpec({
  name: 'add-claim',
  description: 'Claim an organisation with all its subgroups',
  right: 'administer',
  audit: { action: 'claim', subject: '{target}' },
  input: z.strictObject({ target: Target }),
  output: z.object({
    target: z.string(),
    /** The proxy repositories that have supplied files of the organisation, and no longer may. */
    suppliers: z.array(z.string()),
    /** The proxy repositories with which the organisation stays shared. */
    sharedWith: z.optional(z.array(z.string())),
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
    /** The artifact's groupId or organisation, if it is still claimed. */
    claimedGroup: z.optional(z.string()),
    /** The `private_groups` entry that still covers the target. */
    privateGroup: z.optional(z.string()),
  }),
})

const Sharing = { target: Target, upstream: z.string() }

export const shareClaim = adminSpec({
  name: 'share-claim',
  description: 'Allow one proxy repository to fetch a claimed artifact, groupId or organisation',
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

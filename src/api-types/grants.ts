import * as z from 'zod/mini'
import { ACTIONS, isForArtifact } from '../slice/index.ts'
import { endpoint, type Infer } from './endpoint.ts'
import { RepositoryName } from './tokens.ts'

/**
 * The recipient of a grant. `group:` is a local or identity provider user group, `trust:` is the CI
 * jobs of a trust rule, and `blueprint:` is the instances of a blueprint.
 */
export const Subject = z
  .string()
  .check(
    z.regex(
      /^(?:anonymous|authenticated|(?:token|user|group|trust|blueprint):\P{C}{1,256})$/u,
      'must be user:<name>, group:<name>, token:<name>, trust:<name>, blueprint:<name>, authenticated or anonymous',
    ),
  )

const GroupOrArtifact = z
  .string()
  .check(
    z.maxLength(255),
    z.regex(
      /^[\w-]+(?:\.[\w-]+)*(?::[\w-][\w.+-]*)?$/,
      'must be a groupId like com.acme or an artifact like com.acme:parent, without * or version',
    ),
  )

/** A permitted action. An absent `repository` or `groupId` matches all repositories or groupIds. */
export const Permission = z.object({
  action: z.enum(ACTIONS),
  repository: z.optional(RepositoryName),
  /** A groupId, which includes all groupIds below it, or one artifact as `groupId:artifactId`. */
  groupId: z.optional(GroupOrArtifact),
})

export const Grant = z.strictObject({ subject: Subject, ...Permission.shape })
export type Grant = Infer<typeof Grant>

/**
 * A `Grant`, or the action `view` on one `blueprint`, which allows reading its status and logs.
 * `view` is not one of `ACTIONS`, so no repository permission implies it.
 */
export const AnyGrant = z.strictObject({
  ...Grant.shape,
  action: z.enum([...ACTIONS, 'view']),
  blueprint: z.optional(
    z.string().check(z.regex(/^[a-z0-9-]{1,63}$/, 'must be a blueprint name, without *')),
  ),
})
export type AnyGrant = Infer<typeof AnyGrant>

/** A blueprint whose status and logs a subject may read, and why. */
const ExplainedView = z.object({ blueprint: z.string(), source: z.string() })
export type ExplainedView = Infer<typeof ExplainedView>

/** A warning about a likely mistake, such as a subject that matches nobody. */
const Warning = z.optional(z.string())

/** The separate warnings that a `warning` field joins. */
export const WarningParts = z.optional(
  z.array(
    z.object({
      /** `not-in-effect`, `subject`, `target`, `ungranted-groups` or `open-access`. */
      kind: z.string(),
      text: z.string(),
    }),
  ),
)

export type JoinedWarnings = {
  readonly warning?: string | undefined
  readonly warningParts?: Infer<typeof WarningParts>
}

/** A permission with its source, such as `the grant to group:payments`. */
export const ExplainedPermission = z.extend(Permission, { source: z.string() })
export type ExplainedPermission = Infer<typeof ExplainedPermission>

/**
 * Splits permissions into groupId permissions and single-artifact permissions. Responses list them
 * separately, so that a script never takes an artifact for a groupId.
 */
export function splitByArtifact<P extends Infer<typeof Permission>>(
  permissions: readonly P[],
): [onGroups: P[], onArtifacts: P[] | undefined] {
  const onGroups = permissions.filter((permission) => !isForArtifact(permission))
  const onArtifacts = permissions.filter(isForArtifact)
  return [onGroups, onArtifacts.length > 0 ? onArtifacts : undefined]
}

export const listGrants = endpoint({
  method: 'GET',
  path: '/grants',
  summary: 'List all grants',
  right: 'administer',
  response: z.object({
    grants: z.array(Grant),
    artifactGrants: z.optional(z.array(Grant)),
    /** Listed separately, so that `grants` has only the actions on repositories. */
    viewGrants: z.optional(z.array(AnyGrant)),
  }),
})

export const addGrant = endpoint({
  method: 'POST',
  path: '/grants',
  summary:
    'Grant a permission on a repository, optionally limited to a groupId or artifact, or `view` on a blueprint',
  right: 'administer',
  audit: { action: 'grant' },
  body: AnyGrant,
  response: z.object({
    grant: AnyGrant,
    isNew: z.boolean(),
    warning: Warning,
    warningParts: WarningParts,
  }),
})

export const removeGrant = endpoint({
  method: 'DELETE',
  path: '/grants',
  summary: 'Remove the grant with exactly these fields',
  right: 'administer',
  audit: { action: 'revoke' },
  query: AnyGrant,
  response: z.object({ grant: AnyGrant }),
})

export const checkAccess = endpoint({
  method: 'GET',
  path: '/access',
  summary: "Check a subject's permission and explain the result",
  right: 'administer',
  query: Grant,
  response: z.object({
    /**
     * One decision per member of a group repository, otherwise a single decision. `by` is absent if
     * access is denied.
     */
    decisions: z.array(
      z.object({ repository: z.optional(z.string()), by: z.optional(ExplainedPermission) }),
    ),
    /** Everything that the subject may do. */
    permissions: z.array(ExplainedPermission),
    artifactPermissions: z.optional(z.array(ExplainedPermission)),
    views: z.optional(z.array(ExplainedView)),
    /** Additional context, such as a user's groups or a token's expiry. */
    note: z.optional(z.string()),
    warning: Warning,
  }),
})

export const requireTokens = endpoint({
  method: 'PUT',
  path: '/access/tokens-required',
  summary:
    'Require a token even for requests from localhost; applies to all nodes without a restart',
  right: 'administer',
  audit: { action: 'set', subject: 'tokens required on loopback: {isRequired}' },
  body: z.strictObject({ isRequired: z.boolean() }),
  response: z.object({
    /** The access that this node now allows without a token, apart from grants to `anonymous`. */
    anonymous: z.enum(['all', 'read', 'none']),
  }),
})

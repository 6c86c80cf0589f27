import * as z from 'zod/mini'
import { ACTIONS, isForArtifact } from '../slice/index.ts'
import { endpoint, type Infer } from './endpoint.ts'
import { RepositoryName } from './tokens.ts'

/**
 * `group:` is a group of users, local or at the identity provider, `trust:` the CI jobs of a trust
 * rule, `blueprint:` the instances of a blueprint.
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

/** An absent repository or groupId means all of them. */
export const Permission = z.object({
  action: z.enum(ACTIONS),
  repository: z.optional(RepositoryName),
  /** With all groups below it; or one artifact, as `groupId:artifactId`. */
  groupId: z.optional(GroupOrArtifact),
})

export const Grant = z.strictObject({ subject: Subject, ...Permission.shape })
export type Grant = Infer<typeof Grant>

/** What is probably not meant, such as a name that matches nobody. */
const Warning = z.optional(z.string())

/** A permission with where it comes from, such as `the grant to group:payments`. */
export const ExplainedPermission = z.extend(Permission, { source: z.string() })
export type ExplainedPermission = Infer<typeof ExplainedPermission>

/**
 * Those on groups, and those on one artifact. Answers list the two apart, since clients of 0.3.0
 * refuse a whole answer that has an artifact in place of a groupId.
 */
export function splitByArtifact<P extends Infer<typeof Permission>>(
  all: readonly P[],
): [onGroups: P[], onArtifacts: P[] | undefined] {
  const onArtifacts = all.filter(isForArtifact)
  return [
    all.filter((each) => !isForArtifact(each)),
    onArtifacts.length > 0 ? onArtifacts : undefined,
  ]
}

export const listGrants = endpoint({
  method: 'GET',
  path: '/grants',
  summary: 'List all grants',
  right: 'administer',
  response: z.object({ grants: z.array(Grant), artifactGrants: z.optional(z.array(Grant)) }),
})

export const addGrant = endpoint({
  method: 'POST',
  path: '/grants',
  summary: 'Grant a permission on a repository, optionally limited to a groupId or artifact',
  right: 'administer',
  audit: { action: 'grant' },
  body: Grant,
  response: z.object({ grant: Grant, isNew: z.boolean(), warning: Warning }),
})

export const removeGrant = endpoint({
  method: 'DELETE',
  path: '/grants',
  summary: 'Remove the grant with exactly these fields',
  right: 'administer',
  audit: { action: 'revoke' },
  query: Grant,
  response: z.object({ grant: Grant }),
})

export const checkAccess = endpoint({
  method: 'GET',
  path: '/access',
  summary: "Check a subject's permission and explain the result",
  right: 'administer',
  query: Grant,
  response: z.object({
    /** One for each member of a group repository, otherwise one. `by` is absent for a refusal. */
    decisions: z.array(
      z.object({ repository: z.optional(z.string()), by: z.optional(ExplainedPermission) }),
    ),
    /** Everything that the subject may do. */
    permissions: z.array(ExplainedPermission),
    artifactPermissions: z.optional(z.array(ExplainedPermission)),
    /** What else explains them, such as the groups of a user or the expiry of a token. */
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
    /** What this node now allows without a token, apart from grants to `anonymous`. */
    anonymous: z.enum(['all', 'read', 'none']),
  }),
})

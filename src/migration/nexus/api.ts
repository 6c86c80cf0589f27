/**
 * Reads a Nexus 3 configuration from its REST API. The schemas cover only the translated fields.
 */

import * as z from 'zod/mini'
import { err, ok, type Result } from '../../base/result.ts'
import { shellWord } from '../../base/shell-word.ts'
import { type Failure, refused } from '../../client/failure.ts'
import { parseJsonDocument } from '../import/catalog.ts'
import { type OtherServer, SIGN_IN } from '../other-server.ts'

const Text = z.nullish(z.string())
const Texts = z.nullish(z.array(z.string()))
const Count = z.nullish(z.number())
const Flag = z.nullish(z.boolean())

function section<Shape extends z.core.$ZodLooseShape>(shape: Shape) {
  return z.nullish(z.object(shape))
}

const Repository = z.object({
  name: z.string(),
  format: z.string(),
  type: z.enum(['hosted', 'proxy', 'group']),
  online: z.boolean(),
  maven: section({ versionPolicy: Text, layoutPolicy: Text }),
  storage: section({ writePolicy: Text }),
  cleanup: section({ policyNames: Texts }),
  group: section({ memberNames: Texts }),
  proxy: section({ remoteUrl: z.string(), metadataMaxAge: Count }),
  httpClient: section({
    blocked: Flag,
    connection: section({ timeout: Count, useTrustStore: Flag }),
    authentication: section({ type: Text, username: Text }),
  }),
  routingRuleName: Text,
})

const CleanupPolicy = z.object({
  name: z.string(),
  /** Age in days. */
  criteriaLastBlobUpdated: Count,
  criteriaLastDownloaded: Count,
  criteriaReleaseType: Text,
  criteriaAssetRegex: Text,
  retain: Count,
  sortBy: Text,
})

const Privilege = z.object({
  name: z.string(),
  type: z.string(),
  readOnly: Flag,
  format: Text,
  repository: Text,
  actions: Texts,
  contentSelector: Text,
  pattern: Text,
})

const User = z.object({
  userId: z.string(),
  source: z.string(),
  status: z.string(),
  roles: Texts,
  /** The subset of `roles` that comes from LDAP groups. */
  externalRoles: Texts,
})

const LdapServer = z.object({
  name: Text,
  protocol: z.string(),
  host: z.string(),
  port: z.number(),
  useTrustStore: Flag,
  searchBase: z.string(),
  authScheme: Text,
  authUsername: Text,
  userBaseDn: Text,
  userSubtree: Flag,
  userObjectClass: Text,
  userIdAttribute: Text,
  userLdapFilter: Text,
  ldapGroupsAsRoles: Flag,
  groupType: Text,
  groupBaseDn: Text,
  groupObjectClass: Text,
  groupIdAttribute: Text,
  groupMemberAttribute: Text,
  groupMemberFormat: Text,
})

const Responses = z.object({
  repositories: z.array(Repository),
  routingRules: z.array(z.object({ name: z.string(), mode: z.string(), matchers: Texts })),
  roles: z.array(z.object({ id: z.string(), readOnly: Flag, privileges: Texts, roles: Texts })),
  privileges: z.array(Privilege),
  selectors: z.array(z.object({ name: z.string(), expression: z.string() })),
  localUsers: z.array(User),
  anonymous: z.object({ enabled: z.boolean(), userId: Text }),
  realms: z.array(z.string()),
  // Not every Nexus edition has these endpoints.
  cleanupPolicies: z._default(z.array(CleanupPolicy), []),
  ldapServers: z._default(z.array(LdapServer), []),
  ldapUsers: z._default(z.array(User), []),
})

export type Nexus = z.output<typeof Responses>
export type NexusRepository = z.output<typeof Repository>
export type NexusCleanupPolicy = z.output<typeof CleanupPolicy>
export type NexusPrivilege = z.output<typeof Privilege>
export type NexusLdapServer = z.output<typeof LdapServer>

/**
 * API paths relative to `service/rest`. Cleanup policies are read from the internal API, because
 * only the paid edition has them under `v1`.
 */
export const NEXUS_PATHS: Readonly<Record<keyof Nexus, string>> = {
  repositories: 'v1/repositorySettings',
  routingRules: 'v1/routing-rules',
  roles: 'v1/security/roles?source=default',
  privileges: 'v1/security/privileges',
  selectors: 'v1/security/content-selectors',
  localUsers: 'v1/security/users?source=default',
  anonymous: 'v1/security/anonymous',
  realms: 'v1/security/realms/active',
  cleanupPolicies: 'internal/cleanup-policies',
  ldapServers: 'v1/security/ldap',
  ldapUsers: 'v1/security/users?source=LDAP',
}

export async function readNexus(server: OtherServer): Promise<Result<Nexus, Failure>> {
  const responses: Record<string, unknown> = {}
  for (const [name, path] of Object.entries(NEXUS_PATHS)) {
    const response = await server.get(`service/rest/${path}`)
    if (!response.ok) return response
    const { status } = response.value
    if (status === 401 || status === 403) {
      const who = server.user ?? 'an anonymous user'
      const isWrongPassword = status === 401 && server.user !== undefined
      const why = isWrongPassword ? 'rejected the password of' : `hides ${path} from`
      return err(refused(`Nexus ${why} ${who}`, SIGN_IN))
    }
    if (status === 200) responses[name] = parseJsonDocument(response.value.body) ?? null
    else if (status !== 404) return err(refused(`Nexus returned ${status} for ${path}`))
  }
  const nexus = z.safeParse(Responses, responses)
  if (nexus.success) return ok(nexus.data)
  const [name, ...field] = nexus.error.issues[0]?.path ?? []
  const location = `${NEXUS_PATHS[name as keyof Nexus]} ${field.join('.')}`.trim()
  const next = `Its files can still be copied: aether import ${shellWord(server.url)}`
  return err(
    refused(
      `${server.url} returned an unexpected response for ${location}; migration needs Nexus 3.26 or later`,
      next,
    ),
  )
}

import { stringify } from 'smol-toml'
import type { NexusLdapServer } from './api.ts'

/** The `[sign_in.ldap]` section for the first directory of a Nexus, and how it differs. */
export function remarksOnLdap([server, ...others]: readonly NexusLdapServer[]): readonly string[] {
  if (server === undefined) return []
  const { protocol, authScheme, groupIdAttribute, ldapGroupsAsRoles, userSubtree } = server
  const section = stringify({ sign_in: { ldap: settingsOf(server) } }).trim()
  const differences = [
    isBound(server) &&
      'Nexus does not reveal the LDAP bind password. Write that password into the file specified by bind_password_file.',
    isBound(server) &&
      authScheme?.toLowerCase() !== 'simple' &&
      `Aether sends the password with an LDAP simple bind instead of ${authScheme}.`,
    protocol.toLowerCase() === 'ldap' && 'The LDAP server must support StartTLS.',
    server.useTrustStore &&
      'Set certificate_authority to the CA that issued the LDAP server certificate.',
    userSubtree === false && 'Users anywhere in the subtree of the base DN can sign in.',
    ldapGroupsAsRoles &&
      'Group membership includes the primary group and nested groups, anywhere in the subtree of group_base.',
    ldapGroupsAsRoles &&
      isStatic(server) &&
      groupIdAttribute?.toLowerCase() !== 'cn' &&
      `Aether identifies LDAP groups by cn instead of ${groupIdAttribute}: check the group names in the grants.`,
    others.length > 0 &&
      `Aether supports only one LDAP directory. Skipped: ${others.map(({ host }) => host).join(', ')}.`,
  ]
  const lines = ['To let users sign in, add this to the aether.toml of every node:', section]
  return [[...lines, ...differences.filter((each) => typeof each === 'string')].join('\n')]
}

function settingsOf(server: NexusLdapServer): object {
  const { protocol, host, port, searchBase, userBaseDn, userObjectClass, userLdapFilter } = server
  const below = (relative: string | null | undefined) =>
    relative ? `${relative},${searchBase}` : searchBase
  return {
    url: `${protocol.toLowerCase()}://${host}:${port}`,
    base: below(userBaseDn),
    ...(isBound(server) && {
      bind_dn: server.authUsername,
      bind_password_file: '/etc/aether/ldap.secret',
    }),
    user_attribute: server.userIdAttribute || 'uid',
    user_filter: allOf(`objectClass=${userObjectClass || '*'}`, userLdapFilter),
    group_base: below(isStatic(server) ? server.groupBaseDn : undefined),
    ...(isStatic(server) && { group_filter: groupFilterOf(server) }),
  }
}

/** A member is written as a DN, such as `uid=${username},ou=people,…`, or as the user's name. */
function groupFilterOf(server: NexusLdapServer): string {
  const { groupObjectClass, groupMemberAttribute, groupMemberFormat } = server
  const member = (groupMemberFormat || '{dn}')
    .replace(/\$\{dn\}/g, '{dn}')
    .replace(/\$\{username\}/g, '{name}')
  return allOf(
    `objectClass=${groupObjectClass || '*'}`,
    `${groupMemberAttribute || 'member'}=${member}`,
  )
}

/** Nexus takes a filter with its parentheses or without. */
function allOf(first: string, second: string | null | undefined): string {
  const other = second?.trim()
  if (!other) return `(${first})`
  return `(&(${first})${other.startsWith('(') ? other : `(${other})`})`
}

function isBound({ authScheme, authUsername }: NexusLdapServer): boolean {
  return Boolean(authUsername) && authScheme?.toLowerCase() !== 'none'
}

/** Static groups list their members. Dynamic ones are named by the user's `memberOf`. */
function isStatic({ groupType }: NexusLdapServer): boolean {
  return groupType?.toLowerCase() === 'static'
}

import { stringify } from 'smol-toml'
import type { NexusLdapServer } from './api.ts'

/**
 * Returns a remark with the `[sign_in.ldap]` section for Nexus's first LDAP server, and with the
 * ways in which Aether behaves differently.
 */
export function remarksOnLdap([server, ...others]: readonly NexusLdapServer[]): readonly string[] {
  if (server === undefined) return []
  const section = stringify({ sign_in: { ldap: settingsOf(server) } }).trim()
  const lines = [
    'To let users sign in, add this to the aether.toml of every node:',
    section,
    ...describeDifferences(server),
  ]
  if (others.length > 0) {
    const hosts = others.map(({ host }) => host).join(', ')
    lines.push(`Aether supports only one LDAP directory. Skipped: ${hosts}.`)
  }
  return [lines.join('\n')]
}

function describeDifferences(server: NexusLdapServer): readonly string[] {
  const { protocol, authScheme, groupIdAttribute, ldapGroupsAsRoles, userSubtree } = server
  const lines: string[] = []
  if (hasBindUser(server)) {
    lines.push(
      'Nexus does not reveal the LDAP bind password. Write that password into the file specified by bind_password_file.',
    )
    if (authScheme?.toLowerCase() !== 'simple') {
      lines.push(`Aether sends the password with an LDAP simple bind instead of ${authScheme}.`)
    }
  }
  if (protocol.toLowerCase() === 'ldap') lines.push('The LDAP server must support StartTLS.')
  if (server.useTrustStore) {
    lines.push('Set certificate_authority to the CA that issued the LDAP server certificate.')
  }
  if (userSubtree === false) lines.push('Users anywhere in the subtree of the base DN can sign in.')
  if (ldapGroupsAsRoles) {
    lines.push(
      'Group membership includes the primary group and nested groups, anywhere in the subtree of group_base.',
    )
    if (hasStaticGroups(server) && groupIdAttribute?.toLowerCase() !== 'cn') {
      lines.push(
        `Aether identifies LDAP groups by cn instead of ${groupIdAttribute}: check the group names in the grants.`,
      )
    }
  }
  return lines
}

function settingsOf(server: NexusLdapServer): object {
  const { protocol, host, port, searchBase, userBaseDn, userObjectClass, userLdapFilter } = server
  const absoluteDn = (relative: string | null | undefined) =>
    relative ? `${relative},${searchBase}` : searchBase
  return {
    url: `${protocol.toLowerCase()}://${host}:${port}`,
    base: absoluteDn(userBaseDn),
    ...(hasBindUser(server) && {
      bind_dn: server.authUsername,
      bind_password_file: '/etc/aether/ldap.secret',
    }),
    user_attribute: server.userIdAttribute || 'uid',
    user_filter: allOf(`objectClass=${userObjectClass || '*'}`, userLdapFilter),
    group_base: absoluteDn(hasStaticGroups(server) ? server.groupBaseDn : undefined),
    ...(hasStaticGroups(server) && { group_filter: groupFilterOf(server) }),
  }
}

/**
 * Builds the group filter. A member is a DN, such as `uid=${username},ou=people,…`, or a user name.
 */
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

/** Combines two LDAP filters with AND. Nexus accepts a filter with or without parentheses. */
function allOf(first: string, second: string | null | undefined): string {
  const other = second?.trim()
  if (!other) return `(${first})`
  const parenthesized = other.startsWith('(') ? other : `(${other})`
  return `(&(${first})${parenthesized})`
}

function hasBindUser({ authScheme, authUsername }: NexusLdapServer): boolean {
  return Boolean(authUsername) && authScheme?.toLowerCase() !== 'none'
}

/** Reports whether groups list their members. Dynamic groups come from the user's `memberOf`. */
function hasStaticGroups({ groupType }: NexusLdapServer): boolean {
  return groupType?.toLowerCase() === 'static'
}

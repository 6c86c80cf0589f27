import { type Client, type Entry, EqualityFilter, escapeFilter, Filter } from 'ldapts'
import { normalizeUserName } from '../../../base/user-name.ts'
import { attributeValues } from './ldap-entry.ts'
import type { LdapSettings } from './settings.ts'

/** User attributes that identify the primary group, which does not list its members. */
export const PRIMARY_GROUP_ATTRIBUTES = ['gidNumber', 'primaryGroupID', 'objectSid']

/** Search page size, below the limits of OpenLDAP (500) and Active Directory (1,000). */
const GROUPS_PER_PAGE = 200

/** Number of groups whose parents one search looks up. Keeps a request to tens of kilobytes. */
const MEMBERS_PER_SEARCH = 50

/** Group limit per user. More would not fit into a user record. Also bounds the nested search. */
const GROUPS_MAX = 5_000

/** Matching rule with which Active Directory resolves nested groups on the server. */
const IN_CHAIN = ':1.2.840.113556.1.4.1941:'

/**
 * Returns the names of a user's groups: direct groups, the primary group, and all groups that
 * contain those groups. `name` is the normalized user name.
 */
export async function findGroups(
  client: Client,
  { base, groupBase = base, groupFilter, userAttribute }: LdapSettings,
  user: Entry,
  name: string,
): Promise<string[]> {
  const groupsByDn = new Map<string, Entry>()
  /** Runs a search and returns only new DNs, so that cycles in the group hierarchy terminate. */
  const search = async (filter: string | Filter) => {
    const paged = { pageSize: GROUPS_PER_PAGE }
    const { searchEntries } = await client.search(groupBase, { filter, attributes: ['cn'], paged })
    const added = searchEntries.filter(({ dn }) => !groupsByDn.has(dn))
    for (const group of added) groupsByDn.set(group.dn, group)
    if (groupsByDn.size > GROUPS_MAX) throw new Error(`a user is in more than ${GROUPS_MAX} groups`)
    return added.map(({ dn }) => dn)
  }

  // `memberUid` is case-sensitive, so also search for the name as the directory spells it.
  const storedNames = attributeValues(user, userAttribute).filter(
    (each) => normalizeUserName(each) === name,
  )
  const spellings = new Set([...storedNames, name])
  const directFilters = [...spellings].map((spelling) =>
    expandFilter(groupFilter, user.dn, spelling),
  )
  const direct = await search(anyOf(directFilters))
  // Groups whose parents are still to be found. An `IN_CHAIN` search has already returned those.
  const pending = groupFilter.includes(IN_CHAIN) ? [] : direct
  for (const filter of primaryGroupFilters(user)) pending.push(...(await search(filter)))
  while (pending.length > 0) {
    const members = pending.splice(0, MEMBERS_PER_SEARCH)
    const parentFilters = members.map((dn) => expandFilter(groupFilter, dn, name))
    const parents = await search(anyOf(parentFilters))
    pending.push(...parents)
  }
  return [...groupsByDn.values()].flatMap((group) => attributeValues(group, 'cn'))
}

function expandFilter(groupFilter: string, dn: string, name: string): string {
  return groupFilter.replace(/\{(dn|name)\}/g, (_, key) => Filter.escape(key === 'dn' ? dn : name))
}

function anyOf(filters: readonly string[]): string {
  return `(|${filters.join('')})`
}

function primaryGroupFilters(user: Entry): (string | Filter)[] {
  const filters: (string | Filter)[] = attributeValues(user, 'gidNumber').map(
    (gid) => escapeFilter`(&(objectClass=posixGroup)(gidNumber=${gid}))`,
  )
  const [sid] = attributeValues(user, 'objectSid')
  const [relativeId] = attributeValues(user, 'primaryGroupID')
  if (sid === undefined || relativeId === undefined) return filters
  // The group's SID is the user's SID with the group's relative id in the last four bytes.
  const value = Buffer.from(sid, 'hex')
  value.writeUInt32LE(Number(relativeId), value.length - 4)
  return [...filters, new EqualityFilter({ attribute: 'objectSid', value })]
}

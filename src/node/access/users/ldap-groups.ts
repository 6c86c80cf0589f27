import { type Client, type Entry, EqualityFilter, escapeFilter, Filter } from 'ldapts'
import { normalUserName } from './identity-provider.ts'
import { textsOf } from './ldap-entry.ts'
import type { LdapSettings } from './settings.ts'

/** A primary group does not list its members: these attributes of a user name it. */
export const PRIMARY_GROUP_ATTRIBUTES = ['gidNumber', 'primaryGroupID', 'objectSid']

/** Below the page limits of OpenLDAP (500) and Active Directory (1,000). */
const GROUPS_PER_PAGE = 200

/** The groups whose parents one search asks for. The request stays within some ten kilobytes. */
const MEMBERS_PER_SEARCH = 50

/** More would not fit into the record of a user. It also ends the search in a huge hierarchy. */
const GROUPS_MAX = 5_000

/** With this matching rule Active Directory follows nested groups itself. */
const IN_CHAIN = ':1.2.840.113556.1.4.1941:'

/**
 * The names of a user's groups: those that list the user, the primary one, and all groups that
 * contain one of these. `name` is the user's, in normal form.
 */
export async function findGroups(
  client: Client,
  { base, groupBase = base, groupFilter, userAttribute }: LdapSettings,
  user: Entry,
  name: string,
): Promise<string[]> {
  const found = new Map<string, Entry>()
  /** Returns the DNs that were not known yet, so that groups which contain each other end. */
  const search = async (filter: string | Filter) => {
    const paged = { pageSize: GROUPS_PER_PAGE }
    const { searchEntries } = await client.search(groupBase, { filter, attributes: ['cn'], paged })
    const added = searchEntries.filter(({ dn }) => !found.has(dn))
    for (const group of added) found.set(group.dn, group)
    if (found.size > GROUPS_MAX) throw new Error(`a user is in more than ${GROUPS_MAX} groups`)
    return added.map(({ dn }) => dn)
  }

  // `memberUid` is compared with its case.
  const spelt = textsOf(user, userAttribute).filter((each) => normalUserName(each) === name)
  const spellings = new Set([...spelt, name])
  const direct = await search(anyOf([...spellings].map((it) => fill(groupFilter, user.dn, it))))
  const pending = groupFilter.includes(IN_CHAIN) ? [] : direct
  for (const filter of primaryGroupFilters(user)) pending.push(...(await search(filter)))
  while (pending.length > 0) {
    const members = pending.splice(0, MEMBERS_PER_SEARCH)
    pending.push(...(await search(anyOf(members.map((dn) => fill(groupFilter, dn, name))))))
  }
  return [...found.values()].flatMap((group) => textsOf(group, 'cn'))
}

function fill(groupFilter: string, dn: string, name: string): string {
  return groupFilter.replace(/\{(dn|name)\}/g, (_, key) => Filter.escape(key === 'dn' ? dn : name))
}

function anyOf(filters: readonly string[]): string {
  return `(|${filters.join('')})`
}

function primaryGroupFilters(user: Entry): (string | Filter)[] {
  const filters: (string | Filter)[] = textsOf(user, 'gidNumber').map(
    (gid) => escapeFilter`(&(objectClass=posixGroup)(gidNumber=${gid}))`,
  )
  const [sid] = textsOf(user, 'objectSid')
  const [relativeId] = textsOf(user, 'primaryGroupID')
  if (sid === undefined || relativeId === undefined) return filters
  // The SID of the group is that of the user, with the group's relative id in the last four bytes.
  const value = Buffer.from(sid, 'hex')
  value.writeUInt32LE(Number(relativeId), value.length - 4)
  return [...filters, new EqualityFilter({ attribute: 'objectSid', value })]
}

import { stringify } from 'smol-toml'
import type { AnyGrant } from '../api-types/grants.ts'
import { ALL_SETTINGS } from '../api-types/repository-settings.ts'
import { snakeCase } from '../base/text.ts'
import type { Configuration } from './configuration.ts'

/** Serialises a configuration as TOML. The output does not depend on the order of the entries. */
export function writeConfiguration(configuration: Configuration): string {
  return stringify(tablesOf(configuration)).trimEnd()
}

/** Returns the non-empty sections as TOML tables, with keys and values as written in the file. */
export function tablesOf(configuration: Configuration): object {
  const { repositories, blocks, grants, trust, webhooks } = configuration
  const sections = {
    repositories: sortedTable(repositories, fieldsOf),
    blocks: sortedTable(blocks, (reason) => reason),
    trust: sortedTable(trust, (rule) => {
      const { issuer, audience, role, repositories, groupIds, allGroups, blueprint, keys } = rule
      const claims = sortedTable(Object.entries(rule.claims), (pattern) => pattern)
      const scope = { repositories, groupIds, allGroups, blueprint }
      return fieldsOf({ issuer, audience, role, ...scope, claims, keys })
    }),
    webhooks: sortedTable(webhooks, fieldsOf),
    grants: grantTables([...grants.values()]),
  }
  const nonEmpty = Object.entries(sections).filter(([, table]) => Object.keys(table).length > 0)
  return Object.fromEntries(nonEmpty)
}

const SIZE_SETTINGS = ALL_SETTINGS.filter(({ type }) => type === 'size').map(
  ({ name }): string => name,
)

/** Returns an entry's defined fields in file format: snake_case keys, and sizes with units. */
export function fieldsOf(entry: object): Readonly<Record<string, unknown>> {
  const defined = Object.entries(entry).filter(([, value]) => value !== undefined)
  return Object.fromEntries(
    defined.map(([name, value]) => [
      snakeCase(name),
      SIZE_SETTINGS.includes(name) && value ? exactSize(value) : value,
    ]),
  )
}

/** Formats a size such as `50GB`. Returns the byte count if no unit represents it exactly. */
function exactSize(bytes: number): string | number {
  const units = ['KB', 'MB', 'GB', 'TB'].map((name, index) => ({
    name,
    size: 1_024 ** (index + 1),
  }))
  const unit = units.findLast(({ size }) => bytes % size === 0)
  return unit === undefined ? bytes : `${bytes / unit.size}${unit.name}`
}

/** Converts grants to TOML tables. Grants that differ only in their repository share a table. */
function grantTables(grants: readonly AnyGrant[]): readonly object[] {
  const groups = Map.groupBy(grants, ({ subject, action, repository, groupId = '', blueprint }) =>
    [subject, action, blueprint ?? groupId, repository !== undefined].join('\n'),
  )
  return sorted(groups).map(([, group]) => {
    const [{ subject, action, repository, groupId, blueprint }] = group as [AnyGrant]
    return fieldsOf({
      subject,
      action: action === 'administer' ? 'admin' : action,
      repositories: repository && group.map((each) => each.repository).sort(),
      groupId,
      blueprint,
    })
  })
}

function sortedTable<T>(entries: Iterable<[string, T]>, serialise: (value: T) => unknown): object {
  return Object.fromEntries(sorted(entries).map(([name, value]) => [name, serialise(value)]))
}

function sorted<T>(entries: Iterable<[string, T]>): readonly [string, T][] {
  return [...entries].sort(([a], [b]) => (a < b ? -1 : 1))
}

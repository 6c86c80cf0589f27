/** Finds one fixed version for the libraries that share a groupId and their current version. */
import type { Upgrade } from '../../../api-types/findings.ts'
import { libraryOf } from '../../../api-types/upgrades-text.ts'
import { concurrently } from '../../../base/concurrently.ts'
import { artifactDirectoryOf } from '../../model/artifact-ids.ts'
import { parseGav } from '../../model/coordinates.ts'
import { METADATA_FILE, parseLayout } from '../../model/layout.ts'
import { compareVersions, isSnapshot, sortVersions } from '../../model/version.ts'
import type { Scope } from '../../policy/access/scope.ts'
import type { Member } from '../../repositories/repository.ts'
import type { LibraryParts } from '../library/library-versions.ts'
import type { Matcher } from '../osv/matcher.ts'

type Parts = Pick<LibraryParts, 'reader' | 'tree' | 'sleep'>

/** A listing does not wait longer for upstreams. Late version lists are cached for the next one. */
const UPSTREAM_WAIT_MS = 3_000

const CONCURRENT_LISTS_MAX = 8

/** Returns a function that adds `family` to one of the upgrades. */
export async function findFamilies(
  parts: Parts,
  scope: Scope,
  matcher: Matcher,
  upgrades: readonly Upgrade[],
): Promise<(upgrade: Upgrade) => Upgrade> {
  const fixable = new Map(upgrades.filter(({ to }) => to).map((it) => [it.component, it]))
  const groups = Map.groupBy(fixable.values(), ({ component }) => {
    const { groupId, version } = parseGav(component)
    return `${groupId}:${version}`
  })
  const families = [...groups.values()].filter(({ length }) => length > 1)
  const disagreeing = families.filter((family) => family.some(({ to }) => to !== family[0]?.to))
  const listed = await listVersions(parts, scope, new Set(disagreeing.flatMap(librariesOf)))

  const found = new Map<string, Upgrade['family']>()
  for (const family of families) {
    // A version that an advisory names as a library's fix exists, even if no list is at hand.
    const available = family.map(({ component, to = '' }) => {
      const later = listed.get(libraryOf(component))?.filter((it) => compareVersions(it, to) > 0)
      return [to, ...(later ?? [])]
    })
    const libraries = librariesOf(family)
    const to = sortVersions(available[0] ?? []).find(
      (version) =>
        !isSnapshot(version) &&
        available.every((versions) => versions.includes(version)) &&
        libraries.every((it) => matcher.upgradeOf(`${it}:${version}`).to === undefined),
    )
    if (to !== undefined)
      for (const { component } of family) found.set(component, { libraries, to })
  }
  return (upgrade) => ({ ...upgrade, family: found.get(upgrade.component) })
}

function librariesOf(family: readonly Upgrade[]): string[] {
  return family.map(({ component }) => libraryOf(component)).sort()
}

async function listVersions(parts: Parts, scope: Scope, libraries: ReadonlySet<string>) {
  const listed = new Map<string, readonly string[]>()
  if (libraries.size === 0) return listed
  let isLate = false
  const listing = concurrently(libraries, CONCURRENT_LISTS_MAX, async (library) => {
    if (!isLate) listed.set(library, await versionsOf(parts, scope, library))
  })
  await Promise.race([listing, parts.sleep(UPSTREAM_WAIT_MS)])
  isLate = true
  return listed
}

/** Asks only the repositories that have the library already, so no upstream learns a new name. */
async function versionsOf({ reader, tree }: Parts, scope: Scope, library: string) {
  const ids = parseGav(library)
  const directory = artifactDirectoryOf(ids)
  const layout = parseLayout(`${directory}/${METADATA_FILE}`)
  const members: Member[] = []
  for (const member of scope.membersFor(directory)) {
    const mayHave = await tree.has(member.name, directory)
    if (mayHave.ok && !mayHave.value) continue
    const stored = await reader.versions(member, ids, 'any')
    if (stored.ok && stored.value.length > 0) members.push(member)
  }
  if (layout.kind !== 'metadata' || members.length === 0) return []
  const listed = await reader.listedVersions({ type: 'group', name: 'public', members }, layout)
  return listed.ok ? listed.value : []
}

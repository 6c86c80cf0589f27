/** Computes the search terms under which a version is indexed. Pure. */
import { hash } from 'node:crypto'
import { utf8 } from '../../base/bytes.ts'
import type { MapOperation } from '../../base/port.ts'
import type { EffectivePom } from '../dependencies/effective-poms.ts'
import { requirementsOf } from '../dependencies/needs.ts'
import type { PlacedPom } from '../dependencies/stored-poms.ts'
import { ARCHETYPE_PACKAGING } from '../model/archetype-catalog.ts'
import { idsOf } from '../model/artifact-ids.ts'
import { formatGav, type Gav } from '../model/coordinates.ts'
import type { ArtifactKey } from '../store/partition-key.ts'
import type { FileRecord } from '../store/record.ts'
import {
  ARCHETYPE_TERM,
  checksumTerm,
  dependencyTerm,
  postingKey,
  type Term,
} from './index-store.ts'
import type { VersionTotals } from './version-entry.ts'

/**
 * Limits that let all terms of a version fit into one map value. If a version has more files, the
 * newest are indexed. The checksums of a long SNAPSHOT are stored separately, and have no limit.
 */
const FILES_MAX = 2_000
const DEPENDENCIES_MAX = 500
const DEPENDENCY_TERMS_LENGTH_MAX = 120_000

/**
 * Maximum length of a posting's places: the repositories and groupIds of the parents and BOMs that
 * the POM uses. Every posting repeats them, so the repositories with the longest lists of groupIds
 * are reduced to their names.
 */
const PLACES_LENGTH_MAX = 120

/** Length of a fingerprint in hex digits (64 bits). */
const FINGERPRINT_DIGITS = 16

/**
 * Coordinates that can be indexed: no part contains a colon or an unresolved property. The version
 * may be a range or empty.
 */
const INDEXABLE = /^(?=.{0,200}$)[\w.-]+:[\w.-]+:[\w.,+()[\] -]*$/

/**
 * Returns a hash that changes when the files of a version change, but not when they are downloaded.
 */
export function fingerprintOf(records: readonly FileRecord[]): string {
  const parts = records.map(({ sums, timeMs }) => `${sums.sha256}${timeMs}`)
  // Entries stored by 0.6.0 lack the archetype term, so their archetypes must count as changed.
  if (isArchetype(records)) parts.push(ARCHETYPE_TERM)
  return hash('sha1', parts.join(), 'hex').slice(0, FINGERPRINT_DIGITS)
}

export function totalsOf(records: readonly FileRecord[]): VersionTotals {
  return {
    fingerprint: fingerprintOf(records),
    files: records.length,
    bytes: records.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0),
    updatedMs: records.reduce((latest, { timeMs }) => Math.max(latest, timeMs), 0),
  }
}

export function isArchetype(records: readonly FileRecord[]): boolean {
  return records.some(({ packaging }) => packaging === ARCHETYPE_PACKAGING)
}

export function checksumTerms(records: readonly FileRecord[]): Term[] {
  const newest = records.toSorted((a, b) => b.timeMs - a.timeMs).slice(0, FILES_MAX)
  return newest.flatMap(({ sums }) =>
    [sums.sha1, sums.sha256].map((sum): Term => [checksumTerm(sum), '']),
  )
}

/**
 * Returns terms for the parent, dependencies and BOMs that have a version, within the size limits.
 * Each value is `places:scope`.
 */
export function dependencyTerms(key: ArtifactKey, pom: PlacedPom | undefined): Term[] {
  if (pom === undefined) return []
  const places = formatPlaces(key, pom)
  const terms = indexedRequirements(pom)
    .filter(({ version }) => version !== '')
    .map(({ groupId, artifactId, version, scope }): Term => {
      return [dependencyTerm(groupId, artifactId, version), `${places}:${scope}`]
    })
  return truncateTerms(terms)
}

/**
 * Returns the dependency terms for the latest version of an artifact. Each value is
 * `places:scope:version:required version`.
 */
export function latestDependencyTerms(key: ArtifactKey, pom: PlacedPom | undefined): Term[] {
  if (pom === undefined) return []
  const places = formatPlaces(key, pom)
  const terms = indexedRequirements(pom).map(({ groupId, artifactId, version, scope }): Term => {
    return [dependencyTerm(groupId, artifactId), `${places}:${scope}:${pom.version}:${version}`]
  })
  return truncateTerms(terms)
}

/**
 * Parses the places in a posting's value. To see the posting, a caller needs read permission for
 * these places and for the artifact.
 */
export function parsePlaces(value: string): { repository: string; groupId: string | undefined }[] {
  const [places = ''] = value.split(':')
  if (places === '') return []
  return places.split(',').map((place) => {
    const [repository = '', groupId] = place.split('/')
    return { repository, groupId: groupId && decodeURIComponent(groupId) }
  })
}

function formatPlaces(
  { repository, artifactDirectory }: ArtifactKey,
  { places }: PlacedPom,
): string {
  const { groupId } = idsOf(artifactDirectory)
  const others = places.filter(
    (place) => place.repository !== repository || place.groupId !== groupId,
  )
  const lists = Array.from(
    Map.groupBy(others, (place) => place.repository),
    ([name, all]) => {
      const groups = new Set(all.map((place) => `${name}/${encodeURIComponent(place.groupId)}`))
      return { name, text: [...groups].sort().join() }
    },
  )
  const joined = () =>
    lists
      .map(({ text }) => text)
      .sort()
      .join()
  for (const list of lists.toSorted((a, b) => b.text.length - a.text.length)) {
    if (joined().length > PLACES_LENGTH_MAX) list.text = list.name
  }
  return joined()
}

function truncateTerms(terms: readonly Term[]): Term[] {
  const kept: Term[] = []
  let length = 0
  for (const [term, value] of terms) {
    length += term.length + value.length
    if (length > DEPENDENCY_TERMS_LENGTH_MAX) break
    kept.push([term, value])
  }
  return kept
}

/** Returns the POM's parent, dependencies and imported BOMs, if they can be indexed. */
function indexedRequirements(pom: EffectivePom): readonly (Gav & { readonly scope: string })[] {
  return requirementsOf(pom)
    .map((each) => (/^\w{1,16}$/.test(each.scope) ? each : { ...each, scope: '' }))
    .map((gav) => (gav.version.includes('${') ? { ...gav, version: '' } : gav))
    .filter((gav) => INDEXABLE.test(formatGav(gav)))
    .slice(0, DEPENDENCIES_MAX)
}

/**
 * Returns the operations that turn the postings of `before` into the postings of `after`. If a term
 * occurs twice, its first value wins. With `isRebuilt`, unchanged postings are written too.
 */
export function postingChanges(
  key: ArtifactKey,
  version: string,
  { before, after }: { readonly before: readonly Term[]; readonly after: readonly Term[] },
  isRebuilt: boolean,
): MapOperation[] {
  const old = new Map(before.toReversed())
  const current = new Map(after.toReversed())
  const operations: MapOperation[] = []
  for (const [term, value] of current) {
    if (!isRebuilt && old.get(term) === value) continue
    operations.push({ kind: 'put', sortKey: postingKey(term, key, version), value: utf8(value) })
  }
  for (const term of old.keys()) {
    if (current.has(term)) continue
    operations.push({ kind: 'delete', sortKey: postingKey(term, key, version) })
  }
  return operations
}

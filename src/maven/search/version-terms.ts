/** What a version is found by. Pure. */
import { hash } from 'node:crypto'
import { utf8 } from '../../base/bytes.ts'
import type { MapOperation } from '../../base/port.ts'
import type { EffectivePom } from '../dependencies/effective-poms.ts'
import type { Gav } from '../dependencies/pom-source.ts'
import type { FileRecord } from '../store/record.ts'
import {
  type ArtifactKey,
  checksumTerm,
  dependencyTerm,
  postingKey,
  type Term,
} from './index-store.ts'

/** With these limits the terms of a version fit into one value. A SNAPSHOT's newest files count. */
const FILES_MAX = 2_000
const DEPENDENCIES_MAX = 500

/** No part has a colon or a property that is undefined. The version may be a range, or missing. */
const INDEXABLE = /^(?=.{0,200}$)[\w.-]+:[\w.-]+:[\w.,+()[\] -]*$/

/** Changes with the files of a version, but not with their use. */
export function fingerprintOf(records: readonly FileRecord[]): string {
  const parts = records.map(({ sums, timeMs }) => `${sums.sha256}${timeMs}`)
  return hash('sha1', parts.join(), 'hex').slice(0, 16)
}

export function checksumTerms(records: readonly FileRecord[]): Term[] {
  const newest = records.toSorted((a, b) => b.timeMs - a.timeMs).slice(0, FILES_MAX)
  return newest.flatMap(({ sums }) =>
    [sums.sha1, sums.sha256].map((sum): Term => [checksumTerm(sum), '']),
  )
}

/** Each has the scope as its value. */
export function dependencyTerms(pom: EffectivePom | undefined): Term[] {
  return needsOf(pom)
    .filter(({ version }) => version !== '')
    .map((it) => [dependencyTerm(it.groupId, it.artifactId, it.version), it.scope])
}

/** For the latest version of an artifact. Each value is `scope:version:required version`. */
export function latestDependencyTerms(pom: EffectivePom | undefined): Term[] {
  return needsOf(pom).map(({ groupId, artifactId, version, scope }) => {
    return [dependencyTerm(groupId, artifactId), `${scope}:${pom?.version}:${version}`]
  })
}

function needsOf(pom: EffectivePom | undefined): readonly (Gav & { readonly scope: string })[] {
  if (pom === undefined) return []
  const all = [
    ...(pom.parent === undefined ? [] : [{ ...pom.parent, scope: 'parent' }]),
    ...pom.dependencies.map((it) => ({ ...it, scope: /^\w{1,16}$/.exec(it.scope)?.[0] ?? '' })),
    ...pom.imports.map((bom) => ({ ...bom, scope: 'import' })),
  ]
  return all
    .map((it) => (it.version.includes('${') ? { ...it, version: '' } : it))
    .filter((it) => INDEXABLE.test(`${it.groupId}:${it.artifactId}:${it.version}`))
    .slice(0, DEPENDENCIES_MAX)
}

/** What turns the postings of `before` into those of `after`. Of equal terms the first counts. */
export function postingChanges(
  key: ArtifactKey,
  version: string,
  { before, after }: { readonly before: readonly Term[]; readonly after: readonly Term[] },
  isRebuilt: boolean,
): MapOperation[] {
  const [old, current] = [new Map(before.toReversed()), new Map(after.toReversed())]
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

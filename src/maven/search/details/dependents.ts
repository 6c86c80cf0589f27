/** The hosted artifacts that depend on an artifact, from the index. */
import type { Dependent, Dependents } from '../../../api-types/catalog.ts'
import { utf8 } from '../../../base/bytes.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { checkPath } from '../../model/path.ts'
import { type Refusal, refusal } from '../../model/refusal.ts'
import { parseArtifactSelector } from '../../model/selector.ts'
import { compareVersions } from '../../model/version.ts'
import { idsOf, type Scope } from '../../policy/access/scope.ts'
import { blockOnVersion, readVersion } from '../../read/stored-versions.ts'
import { dependencyTerm, type Posting, postingsOf } from '../index-store.ts'
import type { SearchParts } from '../search.ts'
import { placesIn } from '../version-terms.ts'
import { parseArtifact } from './artifact-details.ts'
import { FOREIGN_CURSOR, type Paging } from './paging.ts'

/** Follows the colon, so that a scan goes on behind all postings of an artifact. */
const BEHIND = ';'

/** No longer coordinates are indexed, and with these a key stays within its limit. */
const NAME_BYTES_MAX = 400

/**
 * Without a version: those whose latest version depends on any. With one: those of which any
 * version asks for exactly that one.
 */
export async function listDependents(
  parts: SearchParts,
  scope: Scope,
  request: Paging & { readonly artifact: string; readonly version?: string | undefined },
): Promise<Result<Dependents, Refusal>> {
  const { artifact, version, after, limit } = request
  const parsed = version ? parseArtifactSelector(`${artifact}:${version}`) : parseArtifact(artifact)
  if (!parsed.ok) return parsed
  if (utf8(parsed.value.path).length > NAME_BYTES_MAX) {
    return err(refusal('invalid', 'These coordinates are too long to be indexed.'))
  }
  if (after !== undefined && !checkPath(after.replace(':', '/')).ok) return err(FOREIGN_CURSOR)
  const isIndexing = await parts.refresh()
  const prefix = `${dependencyTerm(parsed.value.groupId, parsed.value.artifactId, version)}:`
  const highest = new Map<string, Posting>()
  let next: string | undefined
  for await (const posting of postingsOf(parts.space, prefix, after && prefix + after + BEHIND)) {
    if (!posting.ok) return posting
    if (!scope.sees(posting.value)) continue
    const { artifactDirectory, repository, detail, value } = posting.value
    // What it inherits from its own group is not among the places.
    const places = [{ repository, groupId: idsOf(artifactDirectory).groupId }, ...placesIn(value)]
    if (!places.every((place) => scope.principal.may('read', place))) continue
    const key = `${artifactDirectory}:${repository}`
    const known = highest.get(key)
    if (known === undefined && highest.size === limit) {
      next = [...highest.keys()].at(-1)
      break
    }
    if (!known || compareVersions(detail, known.detail) > 0) highest.set(key, posting.value)
  }
  const reads = Array.from(highest.values(), (it) => dependentOf(parts, it, version))
  const dependents: Dependent[] = []
  for (const dependent of await Promise.all(reads)) {
    if (!dependent.ok) return dependent
    if (dependent.value !== undefined) dependents.push(dependent.value)
  }
  return ok({ dependents, next, isIndexing })
}

/** Undefined when the version is gone. */
async function dependentOf(
  { store, policy }: SearchParts,
  posting: Posting,
  wanted: string | undefined,
): Promise<Result<Dependent | undefined, Refusal>> {
  const { artifactDirectory, repository, detail, value } = posting
  const [, scope = '', version = detail, requires = wanted] = value.split(':')
  const files = await readVersion(store, posting, version)
  if (!files.ok) return files
  if (files.value.length === 0) return ok(undefined)
  const blocked = blockOnVersion(policy, files.value)
  return ok({
    ...idsOf(artifactDirectory),
    repository,
    version,
    requires: requires || undefined,
    scope,
    blocked,
  })
}

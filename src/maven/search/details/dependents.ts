/** Looks up in the index which hosted artifacts depend on an artifact. */
import type { Dependent, Dependents } from '../../../api-types/catalog.ts'
import { utf8 } from '../../../base/bytes.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { idsOf } from '../../model/artifact-ids.ts'
import { checkPath } from '../../model/path.ts'
import { type Refusal, refusal } from '../../model/refusal.ts'
import { parseArtifactSelector } from '../../model/selector.ts'
import { compareVersions } from '../../model/version.ts'
import type { Scope } from '../../policy/access/scope.ts'
import { blockOnVersion, readVersion } from '../../read/stored-versions.ts'
import { dependencyTerm, type Posting, scanPostings } from '../index-store.ts'
import type { SearchParts } from '../search.ts'
import { parsePlaces } from '../version-terms.ts'
import { parseArtifact } from './artifact-details.ts'
import { INVALID_CURSOR, type Paging } from './paging.ts'

/** The character after `:`. Appended to a cursor, it makes a scan skip that artifact's postings. */
const AFTER_COLON = ';'

/** Maximum size of indexed coordinates, which keeps a posting's key within the key size limit. */
const NAME_BYTES_MAX = 400

/**
 * Lists an artifact's dependents. Without `version`, these are the artifacts whose latest version
 * depends on any version of it. With `version`, they are the artifacts with any version that
 * depends on exactly that version.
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
  if (after !== undefined && !isValidCursor(after)) return err(INVALID_CURSOR)
  const isIndexing = await parts.refresh()
  const prefix = `${dependencyTerm(parsed.value.groupId, parsed.value.artifactId, version)}:`
  const highest = new Map<string, Posting>()
  let next: string | undefined
  const startAfter = after === undefined ? undefined : prefix + after + AFTER_COLON
  for await (const posting of scanPostings(parts.space, prefix, startAfter)) {
    if (!posting.ok) return posting
    if (!scope.sees(posting.value)) continue
    if (!mayReadSourcePoms(scope, posting.value)) continue
    const { artifactDirectory, repository, detail } = posting.value
    const key = `${artifactDirectory}:${repository}`
    const previous = highest.get(key)
    if (previous === undefined && highest.size === limit) {
      next = [...highest.keys()].at(-1)
      break
    }
    if (!previous || compareVersions(detail, previous.detail) > 0) highest.set(key, posting.value)
  }
  const reads = Array.from(highest.values(), (each) => readDependent(parts, each, version))
  const dependents: Dependent[] = []
  for (const dependent of await Promise.all(reads)) {
    if (!dependent.ok) return dependent
    if (dependent.value !== undefined) dependents.push(dependent.value)
  }
  return ok({ dependents, next, isIndexing })
}

/**
 * Reports whether the principal may read the groups of the POMs from which a dependency may be
 * inherited. The posting lists these groups, except for the dependent's own group.
 */
function mayReadSourcePoms({ principal }: Scope, posting: Posting): boolean {
  const { artifactDirectory, repository, value } = posting
  const places = [{ repository, groupId: idsOf(artifactDirectory).groupId }, ...parsePlaces(value)]
  return places.every((place) => principal.may('read', place))
}

/** Checks a cursor, which has the form `<artifact directory>:<repository>`. */
function isValidCursor(cursor: string): boolean {
  return checkPath(cursor.replace(':', '/')).ok
}

/** Builds a dependent from its posting. Returns undefined if the version has been deleted. */
async function readDependent(
  { store, policy }: SearchParts,
  posting: Posting,
  requestedVersion: string | undefined,
): Promise<Result<Dependent | undefined, Refusal>> {
  const { artifactDirectory, repository, detail, value } = posting
  // The value is `places:scope`, or `places:scope:version:required version` for a latest version.
  const [, scope = '', version = detail, requires = requestedVersion] = value.split(':')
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

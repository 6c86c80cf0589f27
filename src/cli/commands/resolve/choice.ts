import { err, ok, type Result } from '../../../base/result.ts'
import { shellWord } from '../../../base/shell-word.ts'
import { type Failure, refused } from '../../../client/failure.ts'
import { formatGa, isSnapshot, parseVersionRange, type VersionRange } from '../../../maven/index.ts'
import type { Session } from '../../session/session.ts'
import { availableVersions } from './available.ts'
import { explainNotFound } from './missing.ts'

/**
 * Replaces `LATEST`, `RELEASE` or a range such as `[1.0,2.0)` with the highest matching version, as
 * Maven does. Other coordinates are returned unchanged.
 */
export async function chooseVersion(
  text: string,
  repository: string,
  session: Session,
): Promise<Result<string, Failure>> {
  const [notation = '', ...extension] = text.split('@')
  const parts = notation.split(':')
  for (const index of possibleVersionIndexes(parts)) {
    const wanted = parts[index] ?? ''
    const matches = versionMatcher(wanted)
    if (matches === undefined) continue
    const [groupId = '', artifactId = ''] = parts
    const versions = await availableVersions(groupId, artifactId, repository, session)
    if (!versions.ok) return versions
    const version = await versions.value.newest(matches)
    if (version === undefined) {
      const failure = refused(
        `${formatGa({ groupId, artifactId })} has no version matching ${wanted} in the repository ${repository} of ${session.server.url}`,
        `List the versions: aether versions ${shellWord(formatGa({ groupId, artifactId }))}`,
      )
      return err(await explainNotFound(repository, session, failure))
    }
    const chosen = parts.with(index, version).join(':')
    const endsWithClassifier = index < parts.length - 1
    // `@jar` marks Gradle's notation, so that the classifier is not parsed as the version.
    if (endsWithClassifier && extension.length === 0) return ok(`${chosen}@jar`)
    return ok([chosen, ...extension].join('@'))
  }
  return ok(text)
}

/**
 * Returns the positions at which coordinates may have their version. It is the last part in Maven's
 * notation, `g:a:war:1.0`, and the third part in Gradle's notation, `g:a:1.0:sources`.
 */
function possibleVersionIndexes(parts: readonly string[]): readonly number[] {
  if (parts.length < 3) return []
  return parts.length === 4 ? [3, 2] : [parts.length - 1]
}

function versionMatcher(wanted: string): VersionRange | undefined {
  if (wanted === 'LATEST') return () => true
  if (wanted === 'RELEASE') return (version) => !isSnapshot(version)
  return parseVersionRange(wanted)
}

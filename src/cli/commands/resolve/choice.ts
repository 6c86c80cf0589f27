import { err, ok, type Result } from '../../../base/result.ts'
import { shellWord } from '../../../base/shell-word.ts'
import { type Failure, refused } from '../../../client/failure.ts'
import { isSnapshot, parseVersionRange, type VersionRange } from '../../../maven/index.ts'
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
  // The version is the last part in Maven's notation, and the third part in Gradle's.
  const versionIndexes = parts.length === 4 ? [3, 2] : [parts.length - 1]
  for (const index of versionIndexes) {
    const wanted = parts[index] ?? ''
    const matches = index < 2 ? undefined : versionMatcher(wanted)
    if (matches === undefined) continue
    const [groupId = '', artifactId = ''] = parts
    const versions = await availableVersions(groupId, artifactId, repository, session)
    if (!versions.ok) return versions
    const version = await versions.value.newest(matches)
    if (version === undefined) {
      const failure = refused(
        `${groupId}:${artifactId} has no version matching ${wanted} in the repository ${repository} of ${session.server.url}`,
        `List the versions: aether versions ${shellWord(`${groupId}:${artifactId}`)}`,
      )
      return err(await explainNotFound(repository, session, failure))
    }
    const isBeforeClassifier = index === 2 && parts.length === 4 && extension.length === 0
    const extensions = isBeforeClassifier ? ['jar'] : extension
    return ok([parts.with(index, version).join(':'), ...extensions].join('@'))
  }
  return ok(text)
}

function versionMatcher(wanted: string): VersionRange | undefined {
  if (wanted === 'LATEST') return () => true
  if (wanted === 'RELEASE') return (version) => !isSnapshot(version)
  return parseVersionRange(wanted)
}

import { err, ok } from '../../../base/result.ts'
import { badUsage, refused } from '../../../client/failure.ts'
import { isSnapshot } from '../../../maven/index.ts'
import type { CommandOutcome, Session } from '../../session/session.ts'
import { availableVersions } from './available.ts'
import { explainNotFound } from './missing.ts'

/** Implements `aether versions`, which lists an artifact's versions in ascending order. */
export async function versions(artifact: string, session: Session): CommandOutcome {
  const [groupId = '', artifactId = '', ...more] = artifact.split(':')
  if (groupId === '' || artifactId === '' || more.length > 0) {
    return err(badUsage(`"${artifact}" is not groupId:artifactId, such as org.slf4j:slf4j-api`))
  }
  const repository = session.repository ?? 'public'
  const found = await availableVersions(groupId, artifactId, repository, session)
  if (!found.ok) return found
  const { all: ascending, newest } = found.value
  if (ascending.length === 0) {
    const failure = refused(
      `${artifact} has no versions in the repository ${repository} of ${session.server.url}`,
      'Check the spelling, specify another --repository, or deploy it: aether deploy <jar>.',
    )
    return err(await explainNotFound(repository, session, failure))
  }
  const latest = await newest(() => true)
  const release = await newest((version) => !isSnapshot(version))
  const lines = ascending.map((version) => {
    const marks = [version === release && 'release', version === latest && 'latest'].filter(Boolean)
    return marks.length === 0 ? version : `${version}  (${marks.join(', ')})`
  })
  const data = { groupId, artifactId, repository, versions: ascending, release, latest }
  return ok({ data, text: lines.join('\n') })
}

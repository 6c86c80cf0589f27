import { getVersion } from '../../../api-types/catalog.ts'
import { ARTIFACT_REPO } from '../../../api-types/repositories.ts'
import { showBytes } from '../../../base/quantity.ts'
import { err, ok } from '../../../base/result.ts'
import { formatUtcMinute } from '../../../base/timestamp.ts'
import { badUsage, refused } from '../../../client/failure.ts'
import { isSnapshot } from '../../../maven/index.ts'
import { plainTable } from '../../output/table.ts'
import { callAdmin } from '../../session/call-admin.ts'
import type { CommandOutcome, Session } from '../../session/session.ts'
import { availableVersions } from './available.ts'
import { explainNotFound } from './missing.ts'

/** Implements `aether versions`, which lists an artifact's versions, or one version's files. */
export async function versions(artifact: string, session: Session): CommandOutcome {
  const [groupId = '', artifactId = '', version, ...more] = artifact.split(':')
  if (groupId === '' || artifactId === '' || version === '' || more.length > 0) {
    return err(
      badUsage(`"${artifact}" is not groupId:artifactId[:version], such as org.slf4j:slf4j-api`),
    )
  }
  if (version !== undefined) return listFiles(`${groupId}:${artifactId}`, version, session)
  const repository = session.repository ?? 'public'
  const found = await availableVersions(groupId, artifactId, repository, session)
  if (!found.ok) return found
  const { all: ascending, notInMetadata, newest } = found.value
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
    const marks = [
      version === release && 'release',
      version === latest && 'latest',
      notInMetadata.has(version) && 'not in maven-metadata.xml',
    ].filter(Boolean)
    return marks.length === 0 ? version : `${version}  (${marks.join(', ')})`
  })
  const data = {
    groupId,
    artifactId,
    repository,
    versions: ascending,
    notInMetadata: [...notInMetadata],
    release,
    latest,
  }
  return ok({ data, text: lines.join('\n') })
}

async function listFiles(artifact: string, version: string, session: Session): CommandOutcome {
  const input = { artifact, version, repository: session.repository }
  const found = await callAdmin(session, ARTIFACT_REPO, getVersion, input)
  if (!found.ok) return found
  const { files, totalFiles } = found.value
  const rows = files.map((file) => [
    file.blocked ? `${file.name} (blocked)` : file.name,
    file.repository,
    showBytes(file.bytes),
    formatUtcMinute(file.timeMs),
    file.publisher ?? 'cached',
  ])
  const table = plainTable(['file', 'repository', 'size', 'stored (UTC)', 'by'], rows)
  const omitted = totalFiles > files.length ? `\nand ${totalFiles - files.length} more` : ''
  return ok({ data: found.value, text: table + omitted })
}

import { basename } from 'node:path'
import { shellWord } from '../../../base/shell-word.ts'
import { type Failure, refused } from '../../../client/failure.ts'
import { artifactPath, type Coordinates, formatGa, parsePom } from '../../../maven/index.ts'
import type { Session } from '../../session/session.ts'

/**
 * Explains a failed lookup. Returns a more specific error if the repository does not exist, and
 * `failure` otherwise.
 */
export async function explainNotFound(
  repository: string,
  { server }: Session,
  failure: Failure,
): Promise<Failure> {
  const root = await server.stat(server.urlOf(repository, ''))
  const isRepositoryMissing = root.ok && root.value === undefined
  if (!isRepositoryMissing) return failure
  return refused(
    `${server.url} has no repository ${repository}`,
    `Its repositories are listed at ${server.url}/repository/.`,
  )
}

/**
 * Explains why an artifact's file was not found. The repository or the version may be missing, or
 * the version may have only other files.
 */
export async function explainMissingFile(
  wanted: string,
  coordinates: Coordinates,
  repository: string,
  session: Session,
): Promise<Failure> {
  const { server } = session
  const { groupId, artifactId, version, extension, classifier } = coordinates
  const artifact = formatGa(coordinates)
  const location = `the repository ${repository} of ${server.url}`
  const pomUrl = server.urlOf(
    repository,
    artifactPath({ groupId, artifactId, version, extension: 'pom' }),
  )
  const pom = await server.read(pomUrl)
  if (!pom.ok || pom.value === undefined) {
    const next = `List the available versions: aether versions ${shellWord(artifact)}`
    return explainNotFound(repository, session, refused(`${wanted} is not in ${location}`, next))
  }
  const message = `${artifact}:${version} has no file ${basename(artifactPath(coordinates))} in ${location}`
  const parsed = parsePom(pom.value)
  const packaging = parsed.ok ? parsed.value.packaging : extension
  const isWrongExtension =
    classifier === undefined && packaging !== extension && EXTENSIONS.has(packaging)
  if (!isWrongExtension) {
    return refused(message, `Its files are listed at ${new URL('.', pomUrl)}`)
  }
  const main = `${artifact}:${version}@${packaging}`
  const command = `aether resolve ${shellWord(main)} --repository ${shellWord(repository)}`
  return refused(message, `Its packaging is ${packaging}: ${command}`)
}

/** Packaging types that are also the extension of the main file. */
const EXTENSIONS: ReadonlySet<string> = new Set(['pom', 'jar', 'war', 'ear', 'rar', 'aar', 'zip'])

import { explainArtifact } from '../../../api-types/repositories.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { callRepository } from '../../../client/api.ts'
import { type Failure, refused } from '../../../client/failure.ts'
import { isSnapshot, parseMetadataHint, sortVersions } from '../../../maven/index.ts'
import type { Session } from '../../session/session.ts'

/** Directories that are read at a time. */
const REQUESTS_AT_ONCE = 16

type Available = {
  readonly all: readonly string[]
  /** The highest that fits, as builds choose it. An incomplete one only if no other fits. */
  readonly newest: (fits: (version: string) => boolean) => Promise<string | undefined>
}

/**
 * The versions of an artifact that have files, ascending. The metadata leaves out versions without
 * a POM; the listing of the artifact's directory has them.
 */
export async function availableVersions(
  groupId: string,
  artifactId: string,
  repository: string,
  { server }: Session,
): Promise<Result<Available, Failure>> {
  const directory = `${groupId.replaceAll('.', '/')}/${artifactId}`
  const url = server.urlOf(repository, `${directory}/maven-metadata.xml`)
  const bytes = await server.read(url)
  if (!bytes.ok) return bytes
  const metadata = bytes.value && parseMetadataHint(bytes.value)
  if (metadata?.ok === false && metadata.error.kind === 'malformed') {
    return err(refused(`${url} is not valid Maven metadata: ${metadata.error.detail}`))
  }
  const versions = new Set(metadata?.ok ? metadata.value.versions : [])
  const inMetadata = sortVersions(versions)
  const listed = await namesIn(directory)
  if (!listed.ok) return listed
  const unsure: string[] = []
  for (const name of listed.value) {
    const version = name.slice(0, -1)
    if (!name.endsWith('/') || versions.has(version)) continue
    if (/^\d/.test(version) || isSnapshot(version)) versions.add(version)
    else unsure.push(version)
  }
  // Other artifacts of a group with this name are beside the versions.
  for (let at = 0; at < unsure.length; at += REQUESTS_AT_ONCE) {
    const looks = unsure.slice(at, at + REQUESTS_AT_ONCE).map(async (version) => {
      return { version, names: await namesIn(`${directory}/${version}`) }
    })
    for (const { version, names } of await Promise.all(looks)) {
      if (!names.ok) return names
      if (names.value.some((name) => name.startsWith(`${artifactId}-${version}`))) {
        versions.add(version)
      }
    }
  }
  const all = sortVersions(versions)
  return ok({
    all,
    newest: async (fits) => inMetadata.findLast(fits) ?? highestDeployed(all.filter(fits)),
  })

  /** The listing also has copies that a claim or `min_age` keeps out of the metadata. */
  async function highestDeployed(ascending: readonly string[]): Promise<string | undefined> {
    for (const version of ascending.toReversed()) {
      const artifact = `${groupId}:${artifactId}:${version}`
      const source = await callRepository(server, explainArtifact, { artifact, repository })
      if (!source.ok || source.value.found?.url === undefined) return version
    }
    return undefined
  }

  /**
   * The names that a directory links to, subdirectories with a slash; empty for a missing
   * directory.
   */
  async function namesIn(path: string): Promise<Result<readonly string[], Failure>> {
    const page = await server.read(server.urlOf(repository, `${path}/`))
    if (!page.ok) return page
    const html = new TextDecoder().decode(page.value)
    return ok([...html.matchAll(LINK)].map(([, href = '']) => decodeURIComponent(href)))
  }
}

/** Links to direct children of the directory. */
const LINK = /<a href="([^"/.][^"/]*\/?)">/g

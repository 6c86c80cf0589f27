import { explainArtifact } from '../../../api-types/repositories.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { callRepository } from '../../../client/api.ts'
import { type Failure, refused } from '../../../client/failure.ts'
import { formatGav, isSnapshot, parseMetadataHint, sortVersions } from '../../../maven/index.ts'
import type { Session } from '../../session/session.ts'

/** Maximum number of directory listings to request concurrently. */
const CONCURRENT_REQUESTS_MAX = 16

type AvailableVersions = {
  readonly all: readonly string[]
  /** Stored versions that have no POM, or that a rule such as a claim hides from builds. */
  readonly notInMetadata: ReadonlySet<string>
  /**
   * Returns the highest matching version in the metadata, as a build would choose it. If there is
   * none, returns the highest matching version that was not cached from an upstream.
   */
  readonly newest: (matches: (version: string) => boolean) => Promise<string | undefined>
}

/**
 * Returns an artifact's versions in ascending order. The metadata omits versions without a POM, so
 * the artifact's directory listing is read too.
 */
export async function availableVersions(
  groupId: string,
  artifactId: string,
  repository: string,
  { server }: Session,
): Promise<Result<AvailableVersions, Failure>> {
  const directory = `${groupId.replaceAll('.', '/')}/${artifactId}`
  const url = server.urlOf(repository, `${directory}/maven-metadata.xml`)
  const bytes = await server.read(url)
  if (!bytes.ok) return bytes
  const metadataVersions = parseVersions(bytes.value, url)
  if (!metadataVersions.ok) return metadataVersions
  const versions = new Set(metadataVersions.value)
  const inMetadata = sortVersions(versions)
  const listed = await listDirectory(directory)
  if (!listed.ok) return listed
  const ambiguous: string[] = []
  for (const name of listed.value) {
    if (!name.endsWith('/')) continue
    const version = name.slice(0, -1)
    if (versions.has(version)) continue
    if (/^\d/.test(version) || isSnapshot(version)) versions.add(version)
    else ambiguous.push(version)
  }
  // A subdirectory whose name does not look like a version may be an artifact of a nested groupId.
  // It counts as a version only if it contains a file named `<artifactId>-<version>...`.
  for (let start = 0; start < ambiguous.length; start += CONCURRENT_REQUESTS_MAX) {
    const batch = ambiguous.slice(start, start + CONCURRENT_REQUESTS_MAX)
    const listings = batch.map(async (version) => ({
      version,
      names: await listDirectory(`${directory}/${version}`),
    }))
    for (const { version, names } of await Promise.all(listings)) {
      if (!names.ok) return names
      if (names.value.some((name) => name.startsWith(`${artifactId}-${version}`))) {
        versions.add(version)
      }
    }
  }
  const all = sortVersions(versions)
  return ok({
    all,
    notInMetadata: new Set(all).difference(new Set(metadataVersions.value ?? all)),
    newest: async (matches) => inMetadata.findLast(matches) ?? highestDeployed(all.filter(matches)),
  })

  /**
   * Returns the highest version that is not cached from an upstream. The listing also includes
   * cached versions that a claim or `min_age` excludes from the metadata.
   */
  async function highestDeployed(ascending: readonly string[]): Promise<string | undefined> {
    for (const version of ascending.toReversed()) {
      const artifact = formatGav({ groupId, artifactId, version })
      const source = await callRepository(server, explainArtifact, { artifact, repository })
      const isCached = source.ok && source.value.found?.url !== undefined
      if (!isCached) return version
    }
    return undefined
  }

  /**
   * Returns the entries of a directory listing. Subdirectory names end with a slash. Returns an
   * empty list if the directory does not exist.
   */
  async function listDirectory(path: string): Promise<Result<readonly string[], Failure>> {
    const page = await server.read(server.urlOf(repository, `${path}/`))
    if (!page.ok) return page
    const html = new TextDecoder().decode(page.value)
    return ok([...html.matchAll(LINK)].map(([, href = '']) => decodeURIComponent(href)))
  }
}

/** Parses the versions in a `maven-metadata.xml`. Returns undefined if it is too large to read. */
function parseVersions(
  bytes: Uint8Array | undefined,
  url: string,
): Result<readonly string[] | undefined, Failure> {
  if (bytes === undefined) return ok([])
  const metadata = parseMetadataHint(bytes)
  if (metadata.ok) return ok(metadata.value.versions)
  if (metadata.error.kind !== 'malformed') return ok(undefined)
  return err(refused(`${url} is not valid Maven metadata: ${metadata.error.detail}`))
}

/** Pattern for links to the direct children of a directory. */
const LINK = /<a href="([^"/.][^"/]*\/?)">/g

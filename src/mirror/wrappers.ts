import { readFile, realpath } from 'node:fs/promises'
import { basename, dirname, join, resolve } from 'node:path'
import { parseProperties } from '../base/properties.ts'
import { shellWord } from '../base/shell-word.ts'
import { upstreamDigest } from '../base/upstream-digest.ts'
import type { Server } from '../client/server.ts'
import { fetchUpstreams } from '../client/upstreams.ts'
import { checkPath, type Dependency, dependencyOn, parseLayout } from '../maven/index.ts'

/** Destination for recording a build's files. `server` authenticates with the recording's token. */
export type Recorder = { readonly server: Server; readonly repository: string }

export type Wrappers = {
  /** Whether `mvnw` can download its Maven distribution from the server. */
  readonly hasMaven: boolean
  /** Messages for the user, one per line. */
  readonly notes: readonly string[]
}

/**
 * Records the distributions that the project's `mvnw` and `gradlew` download. A build does not
 * request them through its repositories, and usually has them cached.
 */
export async function recordWrappers(
  program: string,
  cwd: string,
  recorder: Recorder,
): Promise<Wrappers> {
  const name = basename(program)
  const root = /^(?:mvn|gradle)w/.test(name) ? dirname(resolve(cwd, program)) : cwd
  const maven = name.startsWith('gradle') ? undefined : await readProperties(root, MAVEN_PROPERTIES)
  const gradle = name.startsWith('mvn') ? undefined : await readProperties(root, GRADLE_PROPERTIES)
  const mavenResult = maven && (await recordMaven(maven, recorder))
  const gradleUrl = gradle?.get('distributionUrl')?.trim()
  const gradleNote = gradleUrl ? await recordGradle(gradleUrl, recorder) : undefined
  const notes = [mavenResult?.note, gradleNote].filter((note) => note !== undefined)
  return { hasMaven: mavenResult?.isRecorded === true, notes }
}

/**
 * Reports whether `program` is a `gradlew` whose `distributionUrl` has the server's origin. The
 * wrapper sends its password to any host. A script does not count, since it may run any wrapper.
 */
export async function downloadsGradleFrom(
  serverUrl: string,
  program: string,
  cwd: string,
): Promise<boolean> {
  const name = basename(program)
  const isFromPath = name === program && process.platform !== 'win32'
  if (isFromPath || !/^gradlew(?:\.bat)?$/i.test(name)) return false
  // The wrapper follows symbolic links to find its properties.
  const script = await realpath(resolve(cwd, program)).catch(() => undefined)
  if (script === undefined) return false
  const properties = await readProperties(dirname(script), GRADLE_PROPERTIES)
  return URL.parse(properties?.get('distributionUrl') ?? '')?.origin === new URL(serverUrl).origin
}

const MAVEN_PROPERTIES = '.mvn/wrapper/maven-wrapper.properties'
const GRADLE_PROPERTIES = 'gradle/wrapper/gradle-wrapper.properties'

/** Returns the files that the project's `mvnw` downloads from a repository. */
export async function mavenWrapperFiles(root: string): Promise<readonly Dependency[]> {
  const paths = mavenPathsIn((await readProperties(root, MAVEN_PROPERTIES)) ?? new Map())
  return paths.flatMap((path) => {
    const layout = path && checkPath(path).ok ? parseLayout(path) : undefined
    if (layout?.kind !== 'artifact') return []
    const { classifier = '', extension: type } = layout.coordinates
    return { ...dependencyOn(layout.coordinates), classifier, type }
  })
}

/** Returns the paths of the distribution and the wrapper's jar, which `MVNW_REPOURL` leaves alone. */
function mavenPathsIn(properties: ReadonlyMap<string, string>) {
  return ['distributionUrl', 'wrapperUrl'].map(
    (key) => /\/((?:org\/apache\/maven|io\/takari)\/\S+)/.exec(properties.get(key) ?? '')?.[1],
  )
}

const AIR_GAPPED_URL = '<air-gapped server>/repository'

async function recordMaven(
  properties: ReadonlyMap<string, string>,
  { server, repository }: Recorder,
): Promise<{ readonly isRecorded: boolean; readonly note: string } | undefined> {
  const [distribution, wrapper] = mavenPathsIn(properties)
  if (!properties.has('distributionUrl')) return undefined
  const isRecorded =
    distribution !== undefined && (await recordFile(server, repository, distribution))
  if (!isRecorded) {
    const why = `'${repository}' does not have the file specified by distributionUrl in ${MAVEN_PROPERTIES}`
    return {
      isRecorded: false,
      note: `The Maven distribution for mvnw was not recorded for export: ${why}.`,
    }
  }
  // On a machine without unzip, the wrapper downloads the tarball instead.
  await recordFile(server, repository, distribution.replace(/\.zip$/, '.tar.gz'))
  if (wrapper !== undefined) await recordFile(server, repository, wrapper)
  const note = `The Maven distribution for mvnw was recorded for export. In the air-gapped network, set MVNW_REPOURL=${AIR_GAPPED_URL}/public`
  return { isRecorded: true, note }
}

async function recordGradle(
  address: string,
  { server, repository }: Recorder,
): Promise<string | undefined> {
  const url = URL.parse(address)
  // A distribution that is stored in the project is copied with the project.
  if (url === null || !url.protocol.startsWith('http')) return undefined
  const plainUrl = `${url.origin}${url.pathname}`
  const upstreams = await fetchUpstreams(server)
  const candidates = [...plainUrl.matchAll(/\//g)].flatMap(({ index }) => {
    const base = plainUrl.slice(0, index)
    const digest = upstreamDigest(base)
    return (upstreams.ok ? upstreams.value : [])
      .filter((upstream) => upstream.url === base || upstream.urlDigest === digest)
      .map(({ name }) => ({ name, path: plainUrl.slice(index + 1) }))
  })
  // The URL may already point to this server, or to the air-gapped server.
  const [, name, path] = /\/repository\/([^/]+)\/(.+)$/.exec(url.pathname) ?? []
  if (name !== undefined && path !== undefined) candidates.push({ name, path })
  candidates.push({ name: repository, path: basename(url.pathname) })
  for (const candidate of candidates) {
    const isRecorded = await recordFile(server, candidate.name, candidate.path)
    if (!isRecorded) continue
    const setting = `distributionUrl=${AIR_GAPPED_URL}/${candidate.name}/${candidate.path}`
    return `The Gradle distribution for gradlew was recorded for export. In the air-gapped network, set this in ${GRADLE_PROPERTIES}: ${setting}`
  }
  const directoryUrl = plainUrl.slice(0, plainUrl.lastIndexOf('/'))
  const addCommand = `aether repo add gradle --url ${shellWord(directoryUrl)}`
  return `The Gradle distribution for gradlew was not recorded for export. The file ${plainUrl} is not in any repository. Repeat this command after you add a proxy for it: ${addCommand}`
}

/**
 * Requests a file, so that the server records it for export, and reports whether that succeeded.
 */
export async function recordFile(
  server: Server,
  repository: string,
  path: string,
): Promise<boolean> {
  if (!checkPath(path).ok) return false
  const found = await server.stat(server.urlOf(repository, path))
  return found.ok && found.value !== undefined
}

function readProperties(root: string, path: string) {
  return readFile(join(root, path)).then(parseProperties, () => undefined)
}

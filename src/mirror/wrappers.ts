import { readFile } from 'node:fs/promises'
import { basename, dirname, join, resolve } from 'node:path'
import { parseProperties } from '../base/properties.ts'
import { shellWord } from '../base/shell-word.ts'
import type { Server } from '../client/server.ts'
import { upstreamsOf } from '../client/upstreams.ts'
import { checkPath } from '../maven/index.ts'

/** Where the files of a build are recorded: `server` has the token of the recording. */
export type Recorder = { readonly server: Server; readonly repository: string }

export type Wrappers = {
  /** `mvnw` can get its Maven from the server. */
  readonly hasMaven: boolean
  /** What the user has to know or do, a line each. */
  readonly notes: readonly string[]
}

/**
 * Notes the distributions that the project's `mvnw` and `gradlew` download. A build does not ask
 * for them through its repositories, and mostly has them already.
 */
export async function recordWrappers(
  program: string,
  cwd: string,
  recorder: Recorder,
): Promise<Wrappers> {
  const name = basename(program)
  const root = /^(?:mvn|gradle)w/.test(name) ? dirname(resolve(cwd, program)) : cwd
  const maven = name.startsWith('gradle') ? undefined : await propertiesIn(root, MAVEN)
  const gradle = name.startsWith('mvn') ? undefined : await propertiesIn(root, GRADLE)
  const ofMaven = maven && (await recordMaven(maven, recorder))
  const gradleUrl = gradle?.get('distributionUrl')?.trim()
  const ofGradle = gradleUrl && (await recordGradle(gradleUrl, recorder))
  const notes = [ofMaven?.note, ofGradle].flatMap((note) => note || [])
  return { hasMaven: ofMaven?.isRecorded === true, notes }
}

const MAVEN = '.mvn/wrapper/maven-wrapper.properties'
const GRADLE = 'gradle/wrapper/gradle-wrapper.properties'

const INSIDE = '<air-gapped server>/repository'

async function recordMaven(
  properties: ReadonlyMap<string, string>,
  { server, repository }: Recorder,
): Promise<{ readonly isRecorded: boolean; readonly note: string } | undefined> {
  // With MVNW_REPOURL the wrapper keeps this part of each address.
  const [distribution, wrapper] = ['distributionUrl', 'wrapperUrl'].map(
    (key) => /\/((?:org\/apache\/maven|io\/takari)\/\S+)/.exec(properties.get(key) ?? '')?.[1],
  )
  if (!properties.has('distributionUrl')) return undefined
  if (distribution === undefined || !(await has(server, repository, distribution))) {
    const why = `'${repository}' does not have the file specified by distributionUrl in ${MAVEN}`
    return {
      isRecorded: false,
      note: `The Maven distribution for mvnw was not recorded for export: ${why}.`,
    }
  }
  // On a machine without unzip the wrapper asks for the tarball instead.
  await has(server, repository, distribution.replace(/\.zip$/, '.tar.gz'))
  if (wrapper !== undefined) await has(server, repository, wrapper)
  const note = `The Maven distribution for mvnw was recorded for export. In the air-gapped network, set MVNW_REPOURL=${INSIDE}/public`
  return { isRecorded: true, note }
}

async function recordGradle(
  address: string,
  { server, repository }: Recorder,
): Promise<string | undefined> {
  const url = URL.parse(address)
  // A distribution in the project travels with it.
  if (url === null || !url.protocol.startsWith('http')) return undefined
  const plain = `${url.origin}${url.pathname}`
  const upstreams = await upstreamsOf(server)
  const places = (upstreams.ok ? upstreams.value : [])
    .filter((upstream) => plain.startsWith(`${upstream.url}/`))
    .map((upstream) => ({ name: upstream.name, path: plain.slice(upstream.url.length + 1) }))
  // The project may name this server already, or the one inside.
  const [, name, path] = /\/repository\/([^/]+)\/(.+)$/.exec(url.pathname) ?? []
  if (name !== undefined && path !== undefined) places.push({ name, path })
  places.push({ name: repository, path: basename(url.pathname) })
  for (const place of places) {
    if (!(await has(server, place.name, place.path))) continue
    const setting = `distributionUrl=${INSIDE}/${place.name}/${place.path}`
    return `The Gradle distribution for gradlew was recorded for export. In the air-gapped network, set this in ${GRADLE}: ${setting}`
  }
  const add = `aether repo add gradle --url ${shellWord(plain.slice(0, plain.lastIndexOf('/')))}`
  return `The Gradle distribution for gradlew was not recorded for export. The file ${plain} is not in any repository. Repeat this command after you add a proxy for it: ${add}`
}

/** Asking for a file notes it for the site. */
export async function has(server: Server, repository: string, path: string): Promise<boolean> {
  const found = checkPath(path).ok ? await server.stat(server.urlOf(repository, path)) : undefined
  return found?.ok === true && found.value !== undefined
}

function propertiesIn(root: string, path: string) {
  return readFile(join(root, path)).then(parseProperties, () => undefined)
}

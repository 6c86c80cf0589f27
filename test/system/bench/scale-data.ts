/**
 * The repository of `npm run bench -- scale`: a parent POM, one library with thousands of versions,
 * and a group of services for each team. Services depend on old versions of the parent, the library
 * and the first team's services, so cleanup rules select versions that must be kept.
 */
import { artifactAt, FILES_PER_VERSION, filesOf, LARGE } from './console-data.ts'

const SERVICES_PER_TEAM = 500
const VERSIONS_PER_ARTIFACT = 5
export const FILES_PER_TEAM = SERVICES_PER_TEAM * VERSIONS_PER_ARTIFACT * FILES_PER_VERSION

/** The first team's services that other services use. */
export const SHARED_SERVICES = 50
const USED_LIBRARY_VERSIONS = 100
const MANAGED_LIBRARIES = 20

const PARENT = { groupId: LARGE.groupId, artifactId: 'parent', className: 'Parent' }

export const KEPT_VERSIONS = 3

/** The versions that only the dependency check keeps, including one version of the parent. */
export const NEEDED_VERSIONS = SHARED_SERVICES + USED_LIBRARY_VERSIONS + 1

export type ScaleVersion = typeof LARGE & { readonly version: string; readonly model?: string }

export function serviceAt(index: number, team = 0) {
  return { ...artifactAt(index), groupId: `com.acme.team${team}` }
}

/** Counts the files that belong to no team. */
export function baseFiles(libraryVersions: number): number {
  return (libraryVersions + VERSIONS_PER_ARTIFACT) * FILES_PER_VERSION
}

export function teamsFor(files: number, libraryVersions: number): number {
  return Math.ceil((files - baseFiles(libraryVersions)) / FILES_PER_TEAM)
}

/** Yields whole teams until there are at least `files` files. */
export function* scaleVersions(files: number, libraryVersions: number): Generator<ScaleVersion> {
  yield* versionsOf(PARENT, VERSIONS_PER_ARTIFACT, parentModel())
  yield* versionsOf(LARGE, libraryVersions)
  for (let team = 0; team < teamsFor(files, libraryVersions); team++) {
    for (let index = 0; index < SERVICES_PER_TEAM; index++) {
      yield* versionsOf(serviceAt(index, team), VERSIONS_PER_ARTIFACT, serviceModel(index))
    }
  }
}

/** Returns paths with their bytes: the main jar, the POM, and two more files. */
export function scaleFiles(version: ScaleVersion): [string, Buffer][] {
  const files = filesOf(version)
  if (version.model === undefined) return files
  const [path, pom] = files[1]
  const text = pom.toString().replace(/<dependencies>.*<\/dependencies>/, () => version.model)
  return files.with(1, [path, Buffer.from(text)])
}

function* versionsOf(artifact: typeof LARGE, count: number, model?: string) {
  for (let at = 0; at < count; at++) yield { ...artifact, version: `1.${at}`, model }
}

const SLF4J = { groupId: 'org.slf4j', artifactId: 'slf4j-api' }

function parentModel(): string {
  const libraries = Array.from({ length: MANAGED_LIBRARIES - 1 }, (_, at) =>
    element('dependency', { groupId: 'org.example', artifactId: `library${at}` }, '3.0'),
  )
  const managed = [element('dependency', SLF4J, `\${slf4j.version}`), ...libraries].join('')
  return `<packaging>pom</packaging><properties><slf4j.version>2.0</slf4j.version></properties>
    <dependencyManagement><dependencies>${managed}</dependencies></dependencyManagement>`
}

function serviceModel(index: number): string {
  const dependencies = [
    element('dependency', LARGE, `1.${index % USED_LIBRARY_VERSIONS}`),
    element('dependency', SLF4J),
    index < SHARED_SERVICES ? '' : element('dependency', serviceAt(index % SHARED_SERVICES), '1.0'),
  ]
  return `${element('parent', PARENT, '1.1')}<dependencies>${dependencies.join('')}</dependencies>`
}

function element(name: string, { groupId, artifactId }: typeof SLF4J, version?: string): string {
  const ids = `<groupId>${groupId}</groupId><artifactId>${artifactId}</artifactId>`
  return `<${name}>${ids}${version ? `<version>${version}</version>` : ''}</${name}>`
}

/** The few names and bytes of which all sequences are made, so that their steps meet each other. */
import { hash } from 'node:crypto'

/** Two of one group, one of a group below that, and a stranger. */
export const ARTIFACTS = ['com.acme:app', 'com.acme:lib', 'com.acme.oss:sdk', 'org.lib:core']

/** In Maven's order, which is not that of the alphabet. The upstream has each of every artifact. */
export const RELEASES = ['1.2', '1.10', '2.0']
export const SNAPSHOT = '3.0-SNAPSHOT'
export const VERSIONS = [...RELEASES, SNAPSHOT]
export const EXTENSIONS = ['jar', 'pom']

export const HOSTED = ['releases', 'snapshots', 'staging']
export const PROXY = 'central'

/** More than any sequence stores. Without a quota, a repository does not tell what it uses. */
export const AMPLE_QUOTA_BYTES = 100_000_000

/** Requests also come from `admin`, from `anonymous`, and with the token that was last `revoked`. */
export const TOKENS = {
  ci: { role: 'deploy', groupIds: ['com.acme'] },
  dev: { role: 'read', repositories: ['snapshots'] },
}

/** The author of what a bundle changes. */
export const IMPORTER = 'bundle for inside'

/** The bytes of each build differ in size. With its frame, `large` does not fit into a record. */
const BUILD_BYTES = { first: 100, second: 150, upstream: 200, large: 65_535 }

/** A file, or without the later fields a version or an artifact. */
export type Place = { repository: string; artifact: string; version?: string; extension?: string }
export type File = Required<Place> & { build: string }

/** One command: `kind` names a rule of the model, and the request that does the same. */
export type Step = { kind: string; site?: 'inside'; [argument: string]: unknown }

export function groupOf(artifact: string): string {
  return artifact.split(':')[0]
}

export function isInGroup(artifact: string, groupId: string): boolean {
  return `${groupOf(artifact)}.`.startsWith(`${groupId}.`)
}

export function coordinatesOf({ artifact, version }: Place): string {
  return version ? `${artifact}:${version}` : artifact
}

export function versionOf({ repository, artifact, version }: Place): Place {
  return { repository, artifact, version }
}

export function pathOf({ artifact, version, extension }: Place): string {
  const name = `${artifact.split(':')[1]}-${version?.replace('SNAPSHOT', '20260101.120000-1')}`
  const parts = [...artifact.split(/[.:]/), version, extension && `${name}.${extension}`]
  return parts.filter(Boolean).join('/')
}

export function addressOf(place: Place): string {
  return `${place.repository}/${pathOf(place)}`
}

export function isAt(file: File, place: Place): boolean {
  return `${addressOf(file)}/`.startsWith(`${addressOf(place)}/`)
}

/** Every file that the repository could have. */
export function placesIn(repository: string): Required<Place>[] {
  return ARTIFACTS.flatMap((artifact) =>
    VERSIONS.flatMap((version) =>
      EXTENSIONS.map((extension) => ({ repository, artifact, version, extension })),
    ),
  )
}

/** A POM, or a zip file that has only a comment. */
export function bytesOf({ artifact, version, extension, build }: File): Buffer {
  const mark = `${artifact}:${version} ${build}`.padEnd(BUILD_BYTES[build])
  if (extension === 'pom') {
    return Buffer.from(
      `<project>${idsOf(artifact)}<version>${version}</version><!--${mark}--></project>`,
    )
  }
  const end = Buffer.from('PK\x05\x06'.padEnd(22, '\0'))
  end.writeUInt16LE(mark.length, 20)
  return Buffer.concat([end, Buffer.from(mark)])
}

export function sizeOf(files: readonly File[]): number {
  return files.reduce((sum, file) => sum + bytesOf(file).length, 0)
}

/** The build whose file has this digest, so that failures show names in place of digests. */
export function buildWith(place: Place, algorithm: string, digest: string): string {
  const matches = (build) => hash(algorithm, bytesOf({ ...place, build })) === digest
  return Object.keys(BUILD_BYTES).find(matches) ?? `unknown bytes ${digest}`
}

export function metadataOf(artifact: string, versions: readonly string[]): string {
  const list = versions.map((version) => `<version>${version}</version>`).join('')
  const newest = `<latest>${versions.at(-1)}</latest><release>${versions.at(-1)}</release>`
  return `<metadata>${idsOf(artifact)}<versioning>${newest}<versions>${list}</versions></versioning></metadata>`
}

function idsOf(artifact: string): string {
  const [groupId, artifactId] = artifact.split(':')
  return `<groupId>${groupId}</groupId><artifactId>${artifactId}</artifactId>`
}

/** What a block names: a build's jar, the versions below one, a version, or the artifact. */
export function blockTargetOf({ artifact, version, below, build }): string {
  if (build)
    return `sha256:${hash('sha256', bytesOf({ artifact, version, extension: 'jar', build }))}`
  return below ? `${artifact}:(,${below})` : coordinatesOf({ artifact, version })
}

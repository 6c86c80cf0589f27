/** What the names of files, groups and packages say of libraries. Pure. */
import { isValidGav } from '../../dependencies/pom-source.ts'
import { formatGav, type Gav } from '../../model/coordinates.ts'

/** With this the key of a posting stays within its limit. */
const GAV_LENGTH_MAX = 250

export function isIndexable(gav: Gav): boolean {
  return formatGav(gav).length <= GAV_LENGTH_MAX && isValidGav(gav)
}

/** Reads `g:a:v`. */
export function parseGav(name: string): Gav {
  const [groupId = '', artifactId = '', version = ''] = name.split(':')
  return { groupId, artifactId, version }
}

export function isSameArtifact(
  a: Omit<Gav, 'version'>,
  b: Omit<Gav, 'version'> | undefined,
): boolean {
  return a.artifactId === b?.artifactId && a.groupId === b.groupId
}

/** `WEB-INF/lib/guava-33.0-jre.jar` suggests `guava` and `33.0-jre`. */
export function parseFileName(path: string): Omit<Gav, 'groupId'> | undefined {
  const stem = stemOf(path)
  // A number alone may be part of the artifactId, as in `log4j-1.2-api-2.17.1`.
  const [, artifactId, version] =
    /^(.+?-\d[\d.]*-[a-z][\w-]*?)-(\d+\.\d.*)$/.exec(stem) ??
    /^(.+?)-(\d+\..*)$/.exec(stem) ??
    /^(.+?)-(\d.*)$/.exec(stem) ??
    []
  if (artifactId === undefined || version === undefined) return undefined
  return isIndexable({ groupId: 'g', artifactId, version }) ? { artifactId, version } : undefined
}

/** Of the libraries that a jar declares, the one that its file is named after. */
export function ownAmong<T extends Gav>(declared: readonly T[], path: string): T | undefined {
  const stem = stemOf(path)
  const named = declared
    .filter(({ artifactId }) => stem.includes(artifactId))
    .sort((a, b) => b.artifactId.length - a.artifactId.length)
  return named.find((it) => stem.includes(`${it.artifactId}-${it.version}`)) ?? named[0]
}

/** Whether Maven would name a file of the version so, with or without a classifier. */
export function isFileOf({ artifactId, version }: Gav, path: string): boolean {
  const [stem, start] = [stemOf(path), `${artifactId}-${version}`]
  return stem.startsWith(start) && CLASSIFIER.test(stem.slice(start.length))
}

/** What follows a version, unless it makes another version of it. */
const CLASSIFIER = /^(?:-(?!(?:alpha|beta|rc|cr|m|sp|snapshot)(?![a-z]))[a-z].*)?$/i

function stemOf(path: string): string {
  return path.slice(path.lastIndexOf('/') + 1).replace(/(?:\.tar)?\.\w+$/, '')
}

/** These have the projects of many teams directly below them. */
export const SHARED_ROOT =
  /^(?:org\.(?:apache|eclipse|codehaus|jboss|glassfish)|(?:com|io)\.(?:github|gitlab)|net\.(?:sf|sourceforge)|[a-z]{2}\.(?:co|com|org|ac|gov))\./

/** The part of a groupId or a package that tells who has made it: `com.acme`, `org.apache.kafka`. */
export function organisationOf(name: string): string {
  return name.split('.', SHARED_ROOT.test(name) ? 3 : isDomain(name) ? 2 : 1).join('.')
}

export function isDomain(name: string): boolean {
  return /^(?:[a-z]{2,3}|info|javax?|jakarta)\./.test(name)
}

/** A package, cut off so many levels below its organisation. */
export function shortPackage(name: string, levels: number): string {
  return name.split('.', organisationOf(name).split('.').length + levels).join('.')
}

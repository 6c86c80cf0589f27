/** Heuristics that attribute Java packages to libraries by name. */

import type { Ids } from '../../model/artifact-ids.ts'
import { formatGa } from '../../model/coordinates.ts'
import { isReverseDomain, rootOf, SHARED_ROOT } from '../../model/name-root.ts'

/**
 * Packages of popular libraries that differ from their groupId, keyed by `groupId` or
 * `groupId:artifactId`. In the table below, spaces separate several keys or packages.
 */
const OTHER_PACKAGES: ReadonlyMap<string, readonly string[]> = new Map(
  Object.entries({
    'ch.qos.logback:logback-classic': 'org.slf4j.impl',
    'com.fasterxml.jackson.core:jackson-core tools.jackson.core:jackson-core': 'fdp',
    'com.google.guava': 'com.google.common com.google.thirdparty',
    'com.sun.activation': 'javax.activation jakarta.activation',
    'com.sun.mail org.eclipse.angus': 'javax.mail jakarta.mail',
    'org.apache.tomcat org.apache.tomcat.embed':
      'org.apache.catalina org.apache.coyote org.apache.el org.apache.jasper org.apache.juli org.apache.naming javax jakarta',
    'org.aspectj': 'aj.org',
    'org.jetbrains:annotations': 'org.intellij.lang',
    'org.springframework:spring-aop': 'org.aopalliance',
    'org.springframework:spring-jcl': 'org.apache.commons.logging',
  }).flatMap(([names, packages]) =>
    names.split(' ').map((name) => [name, packages.split(' ')] as const),
  ),
)

export function isWithin(name: string, root: string): boolean {
  return name === root || name.startsWith(`${root}.`)
}

/** Returns the packages in which a library's classes are expected. */
export function expectedPackages({ groupId, artifactId }: Ids): string[] {
  const others = [groupId, formatGa({ groupId, artifactId })].flatMap(
    (it) => OTHER_PACKAGES.get(it) ?? [],
  )
  return [groupId.replace(/^commons-/, 'org.apache.commons.'), ...others]
}

/**
 * Filters the packages in a library's jar to those of the library's organisation. If an upstream's
 * jar contains only one organisation, all its packages count, whatever their names.
 */
export function ownPackages(
  library: Ids,
  packages: readonly string[],
  isFromUpstream: boolean,
): readonly string[] {
  if (isFromUpstream && new Set(packages.map(rootOf)).size === 1) return packages
  return packages.filter((name) => isOwnPackage(library, name))
}

/** Reports whether a package is within the library's expected packages or its organisation. */
export function isOwnPackage(library: Ids, name: string): boolean {
  const isExpected = expectedPackages(library).some((root) => isWithin(name, root))
  return isExpected || belongsToOrganisation(library, name)
}

/**
 * Reports whether a package is named after a library. Used when the library's jar is not stored. A
 * matching organisation is not enough: log4j-core's classes must not be attributed to log4j-api.
 */
export function isNamedAfter(library: Ids, name: string): boolean {
  const lastWord = library.artifactId.split('-').at(-1) ?? ''
  if (expectedPackages(library).includes(name)) return true
  return name.split('.').includes(lastWord) && isOwnPackage(library, name)
}

/**
 * Reports whether a package belongs to the library's organisation. Also accepts near matches, such
 * as `org.h2` for `com.h2database` and `okio` for `com.squareup.okio`.
 */
function belongsToOrganisation({ groupId, artifactId }: Ids, name: string): boolean {
  const groupOrganisation = rootOf(groupId)
  const packageOrganisation = rootOf(name)
  if (groupOrganisation === packageOrganisation) return true
  const word = lastWordOf(packageOrganisation)
  if (!isReverseDomain(name)) {
    const libraryWords = [...groupId.split('.'), artifactId].map(lastWordOf)
    return libraryWords.includes(word)
  }
  const [sharedRoot = ''] = SHARED_ROOT.exec(name) ?? []
  const hasCompatibleRoot = !isReverseDomain(groupId) || groupId.startsWith(sharedRoot)
  return hasCompatibleRoot && lastWordOf(groupOrganisation).startsWith(word)
}

function lastWordOf(name: string): string {
  return name
    .slice(name.lastIndexOf('.') + 1)
    .replace(/[-_]/g, '')
    .toLowerCase()
}

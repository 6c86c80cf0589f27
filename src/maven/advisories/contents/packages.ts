/** Which library a package of classes belongs to, as far as names tell. Pure. */
import type { Ids } from '../../policy/access/scope.ts'
import { isDomain, organisationOf, SHARED_ROOT } from './names.ts'

/** Widespread libraries with packages unlike their groups, by `groupId` or `groupId:artifactId`. */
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

/** The packages in which the classes of a library are to be expected. */
export function expectedPackages({ groupId, artifactId }: Ids): string[] {
  const others = [groupId, `${groupId}:${artifactId}`].flatMap((it) => OTHER_PACKAGES.get(it) ?? [])
  return [groupId.replace(/^commons-/, 'org.apache.commons.'), ...others]
}

/**
 * The packages of a library's own jar that are its own: those of its organisation. An upstream's
 * jar with only one organisation has nothing else in it, whatever that is called.
 */
export function ownPackages(
  library: Ids,
  packages: readonly string[],
  isFromUpstream: boolean,
): readonly string[] {
  if (isFromUpstream && new Set(packages.map(organisationOf)).size === 1) return packages
  const roots = expectedPackages(library)
  return packages.filter(
    (name) => roots.some((root) => isWithin(name, root)) || isOfOrganisation(library, name),
  )
}

/**
 * Whether a package in another jar is named after a library whose own jar is not here. The
 * organisation is not enough: log4j-api must not answer for the classes of log4j-core.
 */
export function isNamedAfter(library: Ids, name: string): boolean {
  const lastWord = library.artifactId.split('-').at(-1) ?? ''
  if (expectedPackages(library).includes(name)) return true
  return name.split('.').includes(lastWord) && ownPackages(library, [name], false).length > 0
}

/** Also `org.h2` of `com.h2database`, and `okio` of `com.squareup.okio`. */
function isOfOrganisation({ groupId, artifactId }: Ids, name: string): boolean {
  const [ofGroup, ofPackage] = [organisationOf(groupId), organisationOf(name)]
  if (ofGroup === ofPackage) return true
  const word = lastWordOf(ofPackage)
  if (!isDomain(name)) return [...groupId.split('.'), artifactId].map(lastWordOf).includes(word)
  const [sharedRoot = ''] = SHARED_ROOT.exec(name) ?? []
  const isOfRoot = !isDomain(groupId) || groupId.startsWith(sharedRoot)
  return isOfRoot && lastWordOf(ofGroup).startsWith(word)
}

function lastWordOf(name: string): string {
  return name
    .slice(name.lastIndexOf('.') + 1)
    .replace(/[-_]/g, '')
    .toLowerCase()
}

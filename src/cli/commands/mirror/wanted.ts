import { ownValue } from '../../../base/own-value.ts'
import type { Coordinates } from '../../../maven/index.ts'

/** An artifact in a list; without an extension its POM says what it is. */
export type Wanted = Omit<Coordinates, 'extension'> & {
  readonly extension?: string
  /** The artifact need not be in any repository, as a module of the project that the list is of. */
  readonly isOptional?: true
}

/** The artifacts of a list. `projects` are those that the list itself describes. */
export type Listing = {
  readonly wanted: readonly Wanted[]
  readonly projects: readonly Project[]
}

export type Project = Pick<Coordinates, 'groupId' | 'version'>

/** `detail` is a clause. */
export type ListRefusal = { readonly kind: 'no-coordinates'; readonly detail: string }

/** The file of a dependency of this type, which tools write where an extension would be. */
export function ofType(wanted: Wanted, type: string): Wanted {
  const classifier = wanted.classifier ?? ownValue(CLASSIFIERS, type)
  const isJar = JARS.has(type) || Object.hasOwn(CLASSIFIERS, type)
  const extension = type === 'bom' ? 'pom' : type
  return { ...wanted, ...(classifier && { classifier }), extension: isJar ? 'jar' : extension }
}

/** Types that stand for a jar with a classifier (Maven's artifact handlers). */
const CLASSIFIERS: Readonly<Record<string, string>> = {
  'test-jar': 'tests',
  'ejb-client': 'client',
  'java-source': 'sources',
  javadoc: 'javadoc',
}

/** Types of Maven 3 and 4, and of common plugins, whose file is a plain jar. */
const JARS: ReadonlySet<string> = new Set([
  'bundle',
  'classpath-jar',
  'classpath-processor',
  'eclipse-plugin',
  'ejb',
  'fatjar',
  'maven-archetype',
  'maven-plugin',
  'modular-jar',
  'modular-processor',
  'processor',
])

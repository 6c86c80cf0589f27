import { ownValue } from '../../base/own-value.ts'
import type { Coordinates, Gav } from '../model/coordinates.ts'

/** A `<dependency>`. Texts that the POM leaves out are empty. `version` may be a range. */
export type Dependency = Gav & {
  readonly type: string
  readonly classifier: string
  readonly scope: string
  /** Undefined only in dependency management, where it leaves the dependency's own value. */
  readonly isOptional: boolean | undefined
  readonly systemPath: string
  readonly exclusions: readonly Exclusion[]
}

/** Either part may be `*`. */
export type Exclusion = { readonly groupId: string; readonly artifactId: string }

/** What identifies a dependency within a POM (Maven's management key). */
export function managementKey({ groupId, artifactId, type, classifier }: Keyed): string {
  return `${groupId}:${artifactId}:${type}:${classifier}`
}

export type Keyed = Pick<Dependency, 'groupId' | 'artifactId' | 'type' | 'classifier'>

/** What identifies an artifact within a dependency tree: its file, without the version. */
export function conflictKey(dependency: Dependency): string {
  const { groupId, artifactId, extension, classifier = '' } = fileOf(dependency)
  return `${groupId}:${artifactId}:${extension}:${classifier}`
}

/** The file that a dependency stands for. */
export function fileOf(
  dependency: Gav & { readonly type: string; readonly classifier?: string | undefined },
): Coordinates {
  const { groupId, artifactId, version, type } = dependency
  const classifier = dependency.classifier || ownValue(CLASSIFIERS, type)
  const isJar = JARS.has(type) || Object.hasOwn(CLASSIFIERS, type)
  const extension = isJar ? 'jar' : type === 'bom' ? 'pom' : type
  return { groupId, artifactId, version, extension, ...(classifier && { classifier }) }
}

/** Whether the file contains its dependencies, so that Maven does not follow them. */
export function includesDependencies({ type }: Dependency): boolean {
  return ['war', 'ear', 'rar', 'par'].includes(type)
}

export function isExcluded(dependency: Gav, exclusions: readonly Exclusion[]): boolean {
  return exclusions.some(
    ({ groupId, artifactId }) =>
      (groupId === '*' || groupId === dependency.groupId) &&
      (artifactId === '*' || artifactId === dependency.artifactId),
  )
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

import { ownValue } from '../../base/own-value.ts'
import type { Coordinates, Gav } from '../model/coordinates.ts'

/**
 * A `<dependency>`. Omitted text fields are empty strings, except that `type` defaults to `jar`.
 * `version` may be a range.
 */
export type Dependency = Gav & {
  readonly type: string
  readonly classifier: string
  readonly scope: string
  /**
   * Undefined if `<optional>` is omitted. The `dependencies` of an effective POM have false
   * instead.
   */
  readonly isOptional: boolean | undefined
  readonly systemPath: string
  readonly exclusions: readonly Exclusion[]
}

/** An `<exclusion>`. Either field may be `*`. */
export type Exclusion = { readonly groupId: string; readonly artifactId: string }

/** Returns the dependency that a POM declares by naming only these coordinates. */
export function dependencyOn({ groupId, artifactId, version }: Gav): Dependency {
  return {
    groupId,
    artifactId,
    version,
    type: 'jar',
    classifier: '',
    scope: 'compile',
    isOptional: false,
    systemPath: '',
    exclusions: [],
  }
}

/** Returns Maven's management key, which identifies a dependency within a POM. */
export function managementKey({ groupId, artifactId, type, classifier }: Keyed): string {
  return `${groupId}:${artifactId}:${type}:${classifier}`
}

export type Keyed = Pick<Dependency, 'groupId' | 'artifactId' | 'type' | 'classifier'>

/**
 * Returns the key that identifies an artifact in a dependency tree: its file coordinates without
 * the version.
 */
export function conflictKey(dependency: Dependency): string {
  const { groupId, artifactId, extension, classifier = '' } = fileOf(dependency)
  return `${groupId}:${artifactId}:${extension}:${classifier}`
}

/** Returns the coordinates of the file that a dependency refers to. */
export function fileOf(
  dependency: Gav & { readonly type: string; readonly classifier?: string | undefined },
): Coordinates {
  const { groupId, artifactId, version, type } = dependency
  const classifier = dependency.classifier || ownValue(CLASSIFIER_BY_TYPE, type)
  const isJar = JAR_TYPES.has(type) || Object.hasOwn(CLASSIFIER_BY_TYPE, type)
  const otherExtension = type === 'bom' ? 'pom' : type
  const extension = isJar ? 'jar' : otherExtension
  return { groupId, artifactId, version, extension, ...(classifier && { classifier }) }
}

/** Reports whether the file bundles its dependencies, in which case Maven does not follow them. */
export function includesDependencies({ type }: Dependency): boolean {
  return ['war', 'ear', 'rar', 'par', 'fatjar'].includes(type)
}

export function isExcluded(dependency: Gav, exclusions: readonly Exclusion[]): boolean {
  return exclusions.some(
    ({ groupId, artifactId }) =>
      (groupId === '*' || groupId === dependency.groupId) &&
      (artifactId === '*' || artifactId === dependency.artifactId),
  )
}

/** The classifier of each type that maps to a classified jar (Maven's artifact handlers). */
const CLASSIFIER_BY_TYPE: Readonly<Record<string, string>> = {
  'test-jar': 'tests',
  'ejb-client': 'client',
  'java-source': 'sources',
  'test-java-source': 'test-sources',
  javadoc: 'javadoc',
}

/** Types whose file is a plain jar, as defined by Maven 3, Maven 4 and common plugins. */
const JAR_TYPES: ReadonlySet<string> = new Set([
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

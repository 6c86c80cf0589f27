/** The kinds of jars that a node can run. */
export type Program =
  | {
      readonly kind: 'java'
      readonly mainClass: string
      /** The oldest version of Java that can load its main class. */
      readonly javaLeast: number
      /** Undefined: it is run as it is. */
      readonly nested?: NestedClasses | undefined
      readonly isWar: boolean
      readonly usesPlay: boolean
      /** The class that `mainClass`, the host of the Java library, runs as a slice. */
      readonly sliceClass?: string | undefined
      /** It needs the dependencies that its POM declares. */
      readonly isThin?: boolean | undefined
      /** The host of its `sliceClass` has to be among those. */
      readonly lacksHost?: boolean | undefined
    }
  | {
      readonly kind: 'module'
      /** The path of the module in the jar. */
      readonly main: string
      /** `groupId:artifactId:version` */
      readonly artifact: string
    }

/** The Java library for slices, and its class that runs one. */
export const SLICE_LIBRARY = 'dev.aether:aether-slice'
export const SLICE_HOST = 'dev.aether.slice.SliceHost'

/** A dependency of a thin jar: its coordinates in Maven's notation, and its file on this node. */
export type Library = { readonly artifact: string; readonly path: string }

/** What a thin jar runs with. */
export type ClassPath = {
  /** The name of the slice. */
  readonly name: string
  /** Equal for equal libraries. */
  readonly fingerprint: string
  readonly libraries: readonly Library[]
}

/**
 * A Spring Boot jar has its libraries as jars inside, which its own loader opens: slowly, and
 * without shared class data.
 */
export type NestedClasses = {
  readonly mainClass: string
  /** Folders in the jar, with a slash at the end. */
  readonly classes: string
  readonly libraries: string
}

/**
 * Whether the unpacked application would behave as under `java -jar`. Spring's devtools take an
 * unpacked one for a developer's and switch themselves on.
 */
export function canBeUnpacked({ libraries }: NestedClasses, names: readonly string[]): boolean {
  const files = names.filter((name) => name.startsWith(libraries) && !name.endsWith('/'))
  return !files.some((name) => /spring-boot-devtools|\//.test(name.slice(libraries.length)))
}

/** Why a jar cannot be run, and what to do. */
export type JarRefusal = { readonly detail: string }

/** Describes a jar that cannot be run, by the names of its files. */
export function describeLibrary(names: Iterable<string>): string {
  const found = [...names]
  const has = (pattern: RegExp) => found.some((name) => pattern.test(name))
  if (has(/^WEB-INF\//)) {
    return 'it is a war without a Main-Class, so it needs a servlet container: make it executable, for instance with spring-boot-maven-plugin'
  }
  if (has(/\.class$/)) {
    return 'it is a library: its manifest has no Main-Class. Set <mainClass> in maven-jar-plugin, and set classpath = "pom" in the blueprint. Alternatively, build an executable jar with all dependencies, for example with spring-boot-maven-plugin or maven-shade-plugin. If the executable jar has a classifier, specify it: "groupId:artifactId:version:all"'
  }
  if (has(/\.(java|kt|scala|groovy)$/)) {
    return 'it is a sources jar: use the main jar instead, whose name has no -sources suffix'
  }
  if (has(/^index\.html$/)) {
    return 'it is a Javadoc jar: use the main jar instead, whose name has no -javadoc suffix'
  }
  return 'there is nothing in it to run: no classes, and no Main-Class or Slice-Main in its manifest'
}

/**
 * The path of a class in a jar, preferably that for the oldest Java; `names` are all names in the
 * jar.
 */
export function classFileOf(
  mainClass: string,
  names: { has(name: string): boolean },
  folder = '',
): string | undefined {
  const file = `${mainClass.replaceAll('.', '/')}.class`
  const versions = Array.from({ length: JAVA_MAX - 8 }, (_, i) => `META-INF/versions/${i + 9}/`)
  return ['', ...versions].map((part) => folder + part + file).find((name) => names.has(name))
}

/** More than there are; a jar for several versions of Java has a folder for each. */
const JAVA_MAX = 99

/** The kinds of jars that a node can run. */
export type Program =
  | {
      readonly kind: 'java'
      readonly mainClass: string
      /** Oldest Java version that can load the main class, and our Java library if the jar has it. */
      readonly javaLeast: number
      /** Major version of the JDK that built the jar, if its manifest says so. */
      readonly buildJdk?: number | undefined
      /** Layout of a Spring Boot jar to extract. If undefined, the jar runs unmodified. */
      readonly nested?: NestedClasses | undefined
      readonly isWar: boolean
      readonly usesPlay: boolean
      /**
       * The slice's class. If set, `mainClass` is the Java library's host, which runs this class.
       */
      readonly sliceClass?: string | undefined
      /** Whether the jar needs a class path with its dependencies. */
      readonly isThin?: boolean | undefined
      /** Whether the jar is missing the host class, which must then come from a dependency. */
      readonly lacksHost?: boolean | undefined
    }
  | {
      readonly kind: 'module'
      /** The path of the module in the jar. */
      readonly main: string
      /** `groupId:artifactId:version` */
      readonly artifact: string
    }

/** Coordinates of the Java library for slices, and its main class. */
export const SLICE_LIBRARY = 'dev.aether:aether-slice'
export const SLICE_HOST = 'dev.aether.slice.SliceHost'

/** A dependency of a thin jar: its coordinates in Maven's notation, and its file on this node. */
export type Library = { readonly artifact: string; readonly path: string }

/** The dependencies of a thin jar. */
export type ClassPath = {
  /** Slice name. */
  readonly name: string
  /** Hash of the libraries. */
  readonly fingerprint: string
  readonly libraries: readonly Library[]
}

/**
 * Layout of a Spring Boot jar, whose libraries are nested jars. Spring Boot's loader opens them
 * slowly, and without class data sharing.
 */
export type NestedClasses = {
  readonly mainClass: string
  /** Folder paths in the jar, with a trailing slash. */
  readonly classes: string
  readonly libraries: string
}

/**
 * Reports whether the unpacked application would behave as it does under `java -jar`. It would not
 * if the libraries have subfolders, which are not unpacked, or include Spring's devtools, which
 * would take the unpacked application for a development setup and enable themselves.
 */
export function canBeUnpacked({ libraries }: NestedClasses, names: readonly string[]): boolean {
  const files = names.filter((name) => name.startsWith(libraries) && !name.endsWith('/'))
  const paths = files.map((name) => name.slice(libraries.length))
  return !paths.some((path) => path.includes('/') || path.includes('spring-boot-devtools'))
}

/** Explanation of why a jar cannot be run, and how to fix it. */
export type JarRefusal = { readonly detail: string }

/** Explains why a jar without a Main-Class cannot be run, based on its file names. */
export function describeLibrary(names: Iterable<string>): string {
  const allNames = [...names]
  const has = (pattern: RegExp) => allNames.some((name) => pattern.test(name))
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
 * Returns the path of a class file among a jar's entry `names`. In a multi-release jar, prefers the
 * variant for the oldest Java.
 */
export function classFileOf(
  className: string,
  names: { has(name: string): boolean },
  folder = '',
): string | undefined {
  const file = `${className.replaceAll('.', '/')}.class`
  if (names.has(folder + file)) return folder + file
  for (let version = MULTI_RELEASE_JAVA_MIN; version <= JAVA_MAX; version++) {
    const path = `${folder}META-INF/versions/${version}/${file}`
    if (names.has(path)) return path
  }
  return undefined
}

/** The first Java version that supports multi-release jars. */
const MULTI_RELEASE_JAVA_MIN = 9

/** Highest Java version to look for in a multi-release jar. Well above any existing version. */
const JAVA_MAX = 99

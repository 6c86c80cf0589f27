/** The library for Java slices, which ships with the program and has the same version. */
export const JAVA_LIBRARY = {
  groupId: 'dev.aether',
  artifactId: 'aether-slice',
  /** Path of the artifact in a Maven repository. */
  directory: 'dev/aether/aether-slice',
  /** The oldest Java version that the library supports. */
  javaLeast: 25,
} as const

/** The oldest Java version that any release of the library supports. */
export const FIRST_LIBRARY_JAVA = 17

/** Returns the oldest Java version that a version of the library supports. */
export function javaLeastOfLibrary(version: string): number {
  const isBefore013 = /^0\.(\d|1[0-2])\./.test(version)
  return isBefore013 ? FIRST_LIBRARY_JAVA : JAVA_LIBRARY.javaLeast
}

/** The repository to which a node deploys the library, and the publisher name that it records. */
export const LIBRARY_DEPLOY = { repository: 'releases', publisher: 'aether' } as const

/**
 * Returns the library's file names in deploy order. The POM is last, because it completes a
 * version.
 */
export function libraryFileNames(version: string) {
  const name = `${JAVA_LIBRARY.artifactId}-${version}`
  return {
    jar: `${name}.jar`,
    sources: `${name}-sources.jar`,
    javadoc: `${name}-javadoc.jar`,
    pom: `${name}.pom`,
  }
}

/** The Java library that is bundled with this program. */
export type JavaLibrary = {
  readonly version: string
  /**
   * Reads one of the `libraryFileNames`. Returns undefined if the program was built without a JDK.
   */
  read(name: string): Promise<Uint8Array | undefined>
}

/** Message for users who need the library in a build that does not include it. */
export const BUILT_WITHOUT_JDK = `Aether was built without a JDK, so the Aether library for Java is missing. Install JDK ${JAVA_LIBRARY.javaLeast} or newer. Then either run npm run compile in the Aether source directory, or install Aether again.`

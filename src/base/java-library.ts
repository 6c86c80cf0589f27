/** The library for slices in Java, which comes with the program and has its version. */
export const JAVA_LIBRARY = {
  groupId: 'dev.aether',
  artifactId: 'aether-slice',
  /** In a Maven repository. */
  directory: 'dev/aether/aether-slice',
  javaLeast: 17,
} as const

/** Where a node deploys it, and under which name. */
export const LIBRARY_DEPLOY = { repository: 'releases', publisher: 'aether' } as const

/** The names of its files, in the order of a deploy: a version is complete with its POM. */
export function libraryFileNames(version: string) {
  const name = `${JAVA_LIBRARY.artifactId}-${version}`
  return {
    jar: `${name}.jar`,
    sources: `${name}-sources.jar`,
    javadoc: `${name}-javadoc.jar`,
    pom: `${name}.pom`,
  }
}

/** The library of this program. */
export type JavaLibrary = {
  readonly version: string
  /** One of `libraryFileNames`; undefined when the program was built without a JDK. */
  read(name: string): Promise<Uint8Array | undefined>
}

/** For those who miss the library. */
export const BUILT_WITHOUT_JDK = `Aether was built without a JDK, so the Aether library for Java is missing. Install JDK ${JAVA_LIBRARY.javaLeast} or newer. Then either run npm run compile in the Aether source directory, or install Aether again.`

import { MANIFEST_PATH } from '../../slice/index.ts'

/**
 * Manifest attributes that are not copied, since they are replaced or only Spring Boot's launcher
 * uses them. The application may read the others.
 */
const UNCOPIED_ATTRIBUTE =
  /^(manifest-version|main-class|class-path|start-class|spring-boot-(classes|lib|classpath-index|layers-index))$/

/**
 * Returns the manifest lines for an application whose libraries are separate files. `libraries`
 * holds their paths in class path order.
 */
export function manifestOfExtracted(
  attributes: ReadonlyMap<string, string>,
  mainClass: string,
  libraries: readonly string[],
): string[] {
  const copied = [...attributes].filter(([name]) => !UNCOPIED_ATTRIBUTE.test(name))
  return [
    'Manifest-Version: 1.0',
    `Main-Class: ${mainClass}`,
    // Class-Path entries are URLs, so they must be encoded.
    ...(libraries.length > 0 ? [`Class-Path: ${libraries.map(encodePath).join(' ')}`] : []),
    ...copied.map(([name, value]) => `${name}: ${value}`),
  ]
}

/**
 * Returns the conventional Maven file name of an artifact. Tomcat and others use the name to decide
 * whether to scan a jar.
 */
export function fileNameOf(artifact: string): string {
  // Maven notation is `group:artifact[:extension[:classifier]]:version`.
  const parts = artifact.split(':')
  const version = parts.pop()
  const [_groupId, artifactId, _extension, classifier] = parts
  return `${[artifactId, version, classifier].filter(Boolean).join('-')}.jar`
}

function encodePath(path: string): string {
  return encodeURI(path).replace(/[#?]/g, encodeURIComponent)
}

/**
 * Maps an entry of a Spring Boot jar to its name in the extracted application jar. Returns
 * undefined if the entry must be left out. `classesFolder` is a prefix such as `BOOT-INF/classes/`.
 */
export function nameInExtracted(
  path: string,
  classesFolder: string,
  entries: { has(path: string): boolean },
): string | undefined {
  if (path.endsWith('/')) return undefined
  const isInClasses = path.startsWith(classesFolder)
  const name = isInClasses ? path.slice(classesFolder.length) : path
  if (name === MANIFEST_PATH || SIGNATURE.test(name)) return undefined
  if (isInClasses) return name
  // This file names a class of Spring Boot's launcher, which is not extracted.
  if (path === 'META-INF/services/java.nio.file.spi.FileSystemProvider') return undefined
  if (!path.startsWith('META-INF/')) return undefined
  const isOverriddenInClasses = entries.has(classesFolder + path)
  return isOverriddenInClasses ? undefined : path
}

/** Signature files, which are valid only for the original jar. */
const SIGNATURE = /^META-INF\/[^/]+\.(SF|RSA|DSA|EC)$/i

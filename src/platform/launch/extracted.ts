import { MANIFEST_PATH } from '../../slice/index.ts'

/** What the launcher goes by; the rest of the manifest the application may read. */
const OF_THE_LAUNCHER =
  /^(manifest-version|main-class|class-path|start-class|spring-boot-(classes|lib|classpath-index|layers-index))$/

/**
 * The lines of manifest of an application whose libraries lie beside it: `libraries` are their
 * paths, in the order of the class path.
 */
export function manifestOfExtracted(
  attributes: ReadonlyMap<string, string>,
  mainClass: string,
  libraries: readonly string[],
): string[] {
  const kept = [...attributes].filter(([name]) => !OF_THE_LAUNCHER.test(name))
  return [
    'Manifest-Version: 1.0',
    `Main-Class: ${mainClass}`,
    // URLs; a jar without libraries needs no such line.
    ...(libraries.length > 0 ? [`Class-Path: ${libraries.map(encodePath).join(' ')}`] : []),
    ...kept.map(([name, value]) => `${name}: ${value}`),
  ]
}

/** The usual name of a jar, by which Tomcat and others decide whether to scan it. */
export function fileNameOf(artifact: string): string {
  const parts = artifact.split(':')
  const classifier = parts.length === 5 ? parts[3] : undefined
  return `${[parts[1], parts.at(-1), classifier].filter(Boolean).join('-')}.jar`
}

function encodePath(path: string): string {
  return encodeURI(path).replace(/[#?]/g, encodeURIComponent)
}

/**
 * Under which name an entry of a Spring Boot jar belongs to the extracted application; undefined
 * when it does not.
 */
export function nameInExtracted(
  path: string,
  classes: string,
  names: { has(name: string): boolean },
): string | undefined {
  if (path.endsWith('/')) return undefined
  const name = path.startsWith(classes) ? path.slice(classes.length) : path
  if (name === MANIFEST_PATH || SIGNATURE.test(name)) return undefined
  if (name !== path) return name
  // The service's class stays behind with the launcher.
  if (path === 'META-INF/services/java.nio.file.spi.FileSystemProvider') return undefined
  return path.startsWith('META-INF/') && !names.has(classes + path) ? path : undefined
}

/** Signatures are valid only for the original jar. */
const SIGNATURE = /^META-INF\/[^/]+\.(SF|RSA|DSA|EC)$/i

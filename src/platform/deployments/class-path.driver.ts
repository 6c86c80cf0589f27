import { javaLeastOfLibrary } from '../../base/java-library.ts'
import { err, ok, type Result } from '../../base/result.ts'
import type { ClassPathQuery, Principal, ResolvedClassPath } from '../../slice/index.ts'
import type { Host, SliceSpec } from '../blueprint/index.ts'
import { type Program, SLICE_LIBRARY } from '../launch/index.ts'
import { readDependencyList, readEmbeddedPom } from '../launch/jar.disk.ts'
import type { Artifacts } from '../services/catalog.driver.ts'
import type { KeptClassPath } from '../state/records.ts'
import type { KeptJars } from './kept-jars.driver.ts'

export type ClassPathParts = {
  readonly kept: KeptJars
  readonly artifacts: Artifacts
  readonly hosts: readonly Host[]
  /**
   * The principal that applies the blueprint. Slices get only dependencies that this principal may
   * read.
   */
  readonly reader: Principal
}

/** A Java jar of a blueprint, with the path of its local copy. */
export type JavaJar = {
  readonly slice: SliceSpec
  /** The jar's coordinates in Maven notation. */
  readonly coordinates: string
  readonly path: string
  readonly program: Extract<Program, { kind: 'java' }>
}

export type PinnedClassPath = {
  readonly kept: KeptClassPath
  /** Coordinates of the dependencies, in class path order. */
  readonly artifacts: readonly string[]
  readonly warnings: readonly string[]
}

/** Resolves the dependencies of a thin jar. Returns an error message on failure. */
export async function resolveClassPath(
  { slice, coordinates, path, program }: JavaJar,
  { artifacts, hosts, reader }: ClassPathParts,
): Promise<Result<ResolvedClassPath, string>> {
  const list = await findDependencyList(slice, path)
  if (!list.ok) return list
  const installedJavas = hosts.flatMap(({ javas }) => javas)
  const resolved = await artifacts.classPath({
    artifact: coordinates,
    embeddedPom: await readEmbeddedPom(path),
    list: list.value,
    java: slice.java ?? Math.max(program.javaLeast, ...installedJavas),
    platform: process.platform,
    arch: process.arch,
    caller: reader,
  })
  if (!resolved.ok) return err(`its class path cannot be resolved: ${resolved.error.detail}`)
  if (program.lacksHost && libraryVersionIn(resolved.value) === undefined) {
    const problem =
      list.value === undefined
        ? `its POM is missing the dependency ${SLICE_LIBRARY} with scope compile`
        : `${list.value.name} is missing ${SLICE_LIBRARY}`
    return err(`it has a Slice-Class, but ${problem}`)
  }
  return resolved
}

/** Returns the Java version that our Java library on a class path requires, or 0 without it. */
export function libraryJavaOf(classPath: ResolvedClassPath): number {
  const version = libraryVersionIn(classPath)
  return version === undefined ? 0 : javaLeastOfLibrary(version)
}

function libraryVersionIn({ jars }: ResolvedClassPath): string | undefined {
  const library = jars.find(({ artifact }) => artifact.startsWith(`${SLICE_LIBRARY}:`))
  return library?.artifact.split(':').at(-1)
}

/** Retains the jars of a class path in the blob store. */
export async function pinClassPath(
  { jars, warnings }: ResolvedClassPath,
  kept: KeptJars,
): Promise<Result<PinnedClassPath, string>> {
  const classPath = await kept.keepClassPath(jars)
  const artifacts = jars.map(({ artifact }) => artifact)
  return classPath.ok ? ok({ kept: classPath.value, artifacts, warnings }) : classPath
}

/**
 * Default locations of the dependency list in a jar with a `Slice-Class`, used if the blueprint
 * does not set `classpath`.
 */
const DEFAULT_LIST_PATHS = ['META-INF/aether/classpath.txt', 'gradle.lockfile']

/**
 * Reads the dependency list from a jar. Resolves with undefined if the dependencies come from its
 * POM.
 */
async function findDependencyList(
  { classpath }: SliceSpec,
  path: string,
): Promise<Result<ClassPathQuery['list'], string>> {
  if (classpath === 'pom') return ok(undefined)
  const list = await readDependencyList(
    path,
    classpath === undefined ? DEFAULT_LIST_PATHS : [classpath],
  )
  if (!list.ok) return list
  const isMissing = classpath !== undefined && list.value === undefined
  if (!isMissing) return list
  return err(
    `classpath must be "pom" or a file in the jar, but the jar has no ${classpath}. If you meant the Gradle lockfile, add it to the jar: tasks.jar { from("gradle.lockfile") }`,
  )
}

import { err, ok, type Result } from '../../base/result.ts'
import type { ClassPathQuery, Principal } from '../../slice/index.ts'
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

/** A thin jar of a blueprint, with the path of its local copy. */
type ThinJar = {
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

/**
 * Resolves the dependencies of a thin jar and retains them in the blob store. Returns an error
 * message on failure.
 */
export async function pinClassPath(
  { slice, coordinates, path, program }: ThinJar,
  { kept, artifacts, hosts, reader }: ClassPathParts,
): Promise<Result<PinnedClassPath, string>> {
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
  const { jars, warnings } = resolved.value
  const names = jars.map(({ artifact }) => artifact)
  const hasSliceLibrary = names.some((name) => name.startsWith(`${SLICE_LIBRARY}:`))
  if (program.lacksHost && !hasSliceLibrary) {
    const problem =
      list.value === undefined
        ? `its POM is missing the dependency ${SLICE_LIBRARY} with scope compile`
        : `${list.value.name} is missing ${SLICE_LIBRARY}`
    return err(`it has a Slice-Class, but ${problem}`)
  }
  const classPath = await kept.keepClassPath(jars)
  return classPath.ok ? ok({ kept: classPath.value, artifacts: names, warnings }) : classPath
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

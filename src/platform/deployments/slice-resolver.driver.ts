import { createHash } from 'node:crypto'
import { err, ok, type Result } from '../../base/result.ts'
import type { ServiceDescriptor } from '../../slice/service/index.ts'
import type { JarFiles } from '../agent/jars.disk.ts'
import {
  type Blueprint,
  type Fault,
  keyOf,
  type SliceSpec,
  secretOf,
  secretsBelow,
} from '../blueprint/index.ts'
import { inspectJar } from '../launch/jar.disk.ts'
import { clientKeyOf } from '../services/service-view.ts'
import type { DeployedSlice, Jar, Records } from '../state/records.ts'
import type { InstanceReport } from '../state/report.ts'
import {
  type ClassPathParts,
  type JavaJar,
  libraryJavaOf,
  type PinnedClassPath,
  pinClassPath,
  resolveClassPath,
} from './class-path.driver.ts'
import { chooseJava, type JavaContext, withJava } from './java-versions.ts'
import { currentVersions } from './secret-versions.ts'

/** The context in which a blueprint's slices are resolved. */
export type ResolutionContext = ClassPathParts & {
  readonly blueprint: Blueprint
  readonly jars: JarFiles
  readonly secrets: Records['secrets']
  readonly clientKeys: Records['clientKeys']
  readonly generation: number
  readonly running: readonly InstanceReport[]
  readonly javaContext: JavaContext
  /** The descriptors of the services that the blueprint requires, by name. */
  readonly services: ReadonlyMap<string, ServiceDescriptor>
}

export type ResolvedSlice = {
  readonly slice: DeployedSlice
  readonly classPath: PinnedClassPath | undefined
}

/**
 * Resolves a slice's jars and retains them in the blob store, or returns the reason why the slice
 * cannot run.
 */
export async function resolveSlice(
  slice: SliceSpec,
  resolution: ResolutionContext,
): Promise<Result<ResolvedSlice, Fault>> {
  const { blueprint, kept, secrets, clientKeys, generation, running, services } = resolution
  const path = ['slices', keyOf(slice)]
  const found = await kept.keep(slice.artifact)
  if (!found.ok) return err({ ...found.error, path })
  const { jar } = found.value
  const examined = await examineJar(slice, found.value, resolution)
  if (!examined.ok) {
    await kept.release([{ jar }])
    return err({ path, detail: examined.error })
  }
  const { javaLeast, javaVersion, hasSliceClass, classPath } = examined.value
  const dependencies = classPath?.kept
  const providers = [...services]
    .filter(([, { variables }]) => Object.keys(variables).length > 0)
    .map(([name]) => name + clientKeyOf(clientKeys, name, blueprint.name).salt)
  // An instance of an earlier generation has the wrong token, so it must not count as this build.
  if (generation > 0) providers.push(`generation ${generation}`)
  const jarsDigest = jar.digest + (dependencies?.fingerprint ?? '')
  const build = buildOf(slice, jarsDigest, secrets, providers)
  const secretVersions = currentVersions(slice, secrets)
  const isPlainJava = javaLeast !== undefined && !hasSliceClass
  const isPortless = isPlainJava && !needsPort(slice, blueprint, running)
  const mayBeWorker = isPortless || undefined
  const deployed = { ...slice, jar, dependencies, javaLeast, build, mayBeWorker, secretVersions }
  return ok({ slice: withJava(deployed, javaVersion, resolution.javaContext), classPath })
}

type JarInfo = {
  readonly javaLeast?: number
  readonly javaVersion?: number | undefined
  /**
   * Whether the jar has a `Slice-Class`. Its host listens for calls, so the slice is never a
   * worker.
   */
  readonly hasSliceClass?: boolean
  readonly classPath?: PinnedClassPath
}

async function examineJar(
  slice: SliceSpec,
  { jar, coordinates }: { readonly jar: Jar; readonly coordinates: string },
  resolution: ResolutionContext,
): Promise<Result<JarInfo, string>> {
  const file = await resolution.jars.path(jar.digest)
  if (!file.ok) return err(file.error.detail)
  const inspected = await inspectJar(file.value, { isThin: slice.classpath !== undefined })
  if (!inspected.ok) {
    const hint = await resolution.kept.suggestClassifier(slice.artifact)
    return err(hint === undefined ? inspected.error.detail : `${inspected.error.detail}. ${hint}`)
  }
  const program = inspected.value
  if (program.kind !== 'java') return ok({})
  return examineJavaJar({ slice, coordinates, path: file.value, program }, resolution)
}

async function examineJavaJar(
  jar: JavaJar,
  resolution: ResolutionContext,
): Promise<Result<JarInfo, string>> {
  const { slice, program } = jar
  const { javaLeast, buildJdk } = program
  if (slice.java !== undefined && slice.java < javaLeast) {
    return err(
      `it needs Java ${javaLeast} or newer, but the blueprint has java = ${slice.java}: remove that line, or write java = ${javaLeast}`,
    )
  }
  const javaVersion =
    slice.java === undefined
      ? chooseJava({ ...slice, javaLeast, buildJdk }, resolution.javaContext)
      : undefined
  const facts = { javaLeast, javaVersion, hasSliceClass: program.sliceClass !== undefined }
  if (!program.isThin) return ok(facts)
  // POM profiles can depend on the Java version.
  const sliceWithJava = { ...slice, java: slice.java ?? javaVersion }
  const resolved = await resolveClassPath({ ...jar, slice: sliceWithJava }, resolution)
  if (!resolved.ok) return resolved
  const libraryJava = libraryJavaOf(resolved.value)
  if (libraryJava > javaLeast) {
    return examineJavaJar({ ...jar, program: { ...program, javaLeast: libraryJava } }, resolution)
  }
  const pinned = await pinClassPath(resolved.value, resolution.kept)
  return pinned.ok ? ok({ ...facts, classPath: pinned.value }) : pinned
}

/**
 * Reports whether a slice is expected to listen on its port. Without this check, a version that
 * hangs before it listens could pass as a worker and replace a working version.
 */
function needsPort(
  { name, health, args, env, files = {} }: SliceSpec,
  blueprint: Blueprint,
  running: readonly InstanceReport[],
): boolean {
  const texts = [...args, ...Object.values(env), ...Object.values(files)]
  const runningInstances = running.filter(
    (it) => it.blueprint === blueprint.name && it.slice === name,
  )
  return (
    health !== undefined ||
    blueprint.routes.some(({ slice }) => slice === name) ||
    texts.some((text) => text.includes('{port}')) ||
    runningInstances.some(({ state, isWorker }) => state === 'healthy' && !isWorker)
  )
}

/**
 * Computes the build: a digest of everything that affects an instance, including secret revisions.
 * `digest` identifies the slice's jars. `providers` are the services that supply its variables,
 * each with the salt of its secret.
 */
export function buildOf(
  { instances, autoscaling, isSingleton, isSticky, metrics, skipsBackup, ...slice }: SliceSpec,
  digest: string,
  secrets: Records['secrets'],
  providers: readonly string[],
): string {
  const values = [...Object.values(slice.env), ...Object.values(slice.files ?? {})]
  const configSecrets = slice.hasConfigSecrets ? secretsBelow(slice.config, []) : []
  const secretNames = [...values.map(secretOf), ...configSecrets.map(({ secret }) => secret)]
  // Plain values give empty entries. They must stay, since existing builds include them.
  const secretRevisions = secretNames.map((name) =>
    name === undefined ? undefined : secrets.get(name)?.revision,
  )
  const text = JSON.stringify([digest, slice, secretRevisions, ...providers.toSorted()])
  return createHash('sha256').update(text).digest('hex').slice(0, 16)
}

import { createHash } from 'node:crypto'
import type { Digest } from '../../base/ids.ts'
import { err, ok, type Result } from '../../base/result.ts'
import type { Blueprint, Fault, SliceSpec } from '../../blueprint/index.ts'
import { inspectJar } from '../../launch/jar.disk.ts'
import type { ServiceDescriptor } from '../../slice/service/index.ts'
import type { JarFiles } from '../agent/jars.disk.ts'
import type { DeployedSlice, Records } from '../state/records.ts'
import type { InstanceReport } from '../state/report.ts'
import { secretOf } from './checks.ts'
import type { KeptJars } from './kept-jars.driver.ts'

/** What the slices of a blueprint are resolved against. */
export type Resolution = {
  readonly blueprint: Blueprint
  readonly kept: KeptJars
  readonly jars: JarFiles
  readonly secrets: Records['secrets']
  readonly running: readonly InstanceReport[]
  /** The descriptors of the services that the blueprint requires, by name. */
  readonly services: ReadonlyMap<string, ServiceDescriptor>
}

/** Resolves the slice's jar and keeps it from now on, or returns why it cannot run. */
export async function resolveSlice(
  slice: SliceSpec,
  { blueprint, kept, jars, secrets, running, services }: Resolution,
): Promise<Result<DeployedSlice, Fault>> {
  const path = ['slices', slice.artifact]
  const jar = await kept.keep(slice.artifact)
  if (!jar.ok) return err({ path, detail: jar.error })
  const { digest } = jar.value
  const file = await jars.path(digest)
  const program = file.ok ? await inspectJar(file.value) : file
  if (!program.ok) {
    await kept.release([jar.value])
    return err({ path, detail: program.error.detail })
  }
  const javaLeast = program.value.kind === 'java' ? program.value.javaLeast : undefined
  const mayBeWorker = javaLeast !== undefined && !needsPort(slice, blueprint, running)
  const providers = [...services].flatMap(([name, { variables }]) =>
    Object.keys(variables).length > 0 ? name : [],
  )
  const build = buildOf(slice, digest, secrets, providers)
  return ok({ ...slice, jar: jar.value, javaLeast, build, mayBeWorker: mayBeWorker || undefined })
}

/** A version that hangs before it listens must not pass as a worker and replace one that does. */
function needsPort(
  { name, health, args, env, files = {} }: SliceSpec,
  blueprint: Blueprint,
  running: readonly InstanceReport[],
): boolean {
  const texts = [...args, ...Object.values(env), ...Object.values(files)]
  const own = running.filter((it) => it.blueprint === blueprint.name && it.slice === name)
  return (
    health !== undefined ||
    blueprint.routes.some(({ slice }) => slice === name) ||
    texts.some((text) => text.includes('{port}')) ||
    own.some(({ state, isWorker }) => state === 'healthy' && !isWorker)
  )
}

/**
 * A digest of everything that an instance can notice, including changed secrets.
 * `providers` are the services that give it variables.
 */
export function buildOf(
  { instances, autoscaling, isSingleton, isSticky, ...slice }: SliceSpec,
  digest: Digest,
  secrets: Records['secrets'],
  providers: readonly string[],
): string {
  const values = [...Object.values(slice.env), ...Object.values(slice.files ?? {})]
  const changes = values.map((value) => secrets.get(secretOf(value) ?? '')?.revision)
  const text = JSON.stringify([digest, slice, changes, ...providers.toSorted()])
  return createHash('sha256').update(text).digest('hex').slice(0, 16)
}

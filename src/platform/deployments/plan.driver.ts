import type { SliceChange } from '../../api-types/blueprints.ts'
import type { BlobStore } from '../../base/port.ts'
import type { Principal } from '../../slice/index.ts'
import type { JarFiles } from '../agent/jars.disk.ts'
import {
  type Host,
  isUncheckedWorker,
  normalizeBlueprint,
  workerMinHealthyMsOf,
} from '../blueprint/index.ts'
import { directoryNotes } from '../data/directory-list.ts'
import { missingMethods } from '../launch/module-methods.disk.ts'
import { exposureWarnings } from '../routes/internal-routes.ts'
import { ownedRoutes, superfluousRoutes } from '../routes/owned-routes.ts'
import { plannedTakeoverWarnings } from '../routes/takeover-warnings.ts'
import type { Artifacts } from '../services/catalog.driver.ts'
import { readClassPathList } from '../state/class-path-list.ts'
import type { Deployment, Records } from '../state/records.ts'
import type { TaskRecord } from '../state/task-record.ts'
import { taskNotes } from '../tasks/new-task.ts'
import { taskWarnings } from '../tasks/task-warnings.ts'
import { canaryNotes } from './canary.ts'
import { changesOf } from './changes.ts'
import { placementFaults, unreplacedSecrets } from './checks.ts'
import { environmentWarnings } from './environment-warnings.ts'
import { javaWarnings } from './java-versions.ts'
import type { ResolvedSlice } from './slice-resolver.driver.ts'

/** The effects of applying a new version of a blueprint. */
export type DeploymentPlan = {
  readonly changes: readonly SliceChange[]
  /**
   * The `[routing]` lines that are redundant because slices have already registered the same
   * routes.
   */
  readonly superfluous: readonly string[]
  /**
   * The normalized blueprint: the tables of its file, with the defaults of its slices filled in.
   */
  readonly settings: Readonly<Record<string, object>>
  /** Dependency coordinates in class path order, by the name of each slice with a thin jar. */
  readonly classPaths: Readonly<Record<string, readonly string[]>> | undefined
  readonly routeWarnings: readonly string[]
  /** Warnings for the user. */
  readonly notes: readonly string[]
}

type PlanParts = {
  readonly records: Records
  readonly hosts: readonly Host[]
  readonly resolved: readonly ResolvedSlice[]
  readonly task: TaskRecord | undefined
  readonly jars: JarFiles
  readonly blobs: BlobStore
  readonly artifacts: Artifacts
  /** The principal that applies the blueprint. */
  readonly reader: Principal
}

export async function planDeployment(
  current: Deployment | undefined,
  next: Deployment,
  parts: PlanParts,
): Promise<DeploymentPlan> {
  const { records, resolved, jars } = parts
  const thinSlices = resolved.flatMap(({ slice: { name }, classPath }) =>
    classPath === undefined ? [] : { name, ...classPath },
  )
  const classPaths = Object.fromEntries(thinSlices.map(({ name, artifacts }) => [name, artifacts]))
  const classPathWarnings = thinSlices.flatMap(({ name, warnings }) =>
    warnings.map((warning) => `${name}: ${warning}`),
  )
  return {
    changes: changesOf(current, next),
    superfluous: superfluousRoutes(next, ownedRoutes(records)),
    settings: normalizeBlueprint(next),
    classPaths: thinSlices.length > 0 ? classPaths : undefined,
    routeWarnings: plannedTakeoverWarnings(next, records),
    notes: [
      ...canaryNotes(records.blueprints.get(next.name)?.record, next),
      ...taskNotes(parts.task),
      ...taskWarnings(next),
      ...directoryNotes(next, records),
      ...earlyStopWarnings(current, next, parts),
      ...workerNotes(current, next),
      ...javaWarnings(current, next, parts.hosts),
      ...classPathWarnings,
      ...environmentWarnings(next, records),
      ...exposureWarnings(next),
      ...unreplacedSecrets(next),
      ...(await missingMethodWarnings(next, jars)),
      ...(await advisoryWarnings(next, parts)),
    ],
  }
}

/**
 * Returns a warning if there is not enough memory to keep removed slices running until the new
 * revision is healthy.
 */
function earlyStopWarnings(
  current: Deployment | undefined,
  { name, slices }: Deployment,
  { records, hosts }: PlanParts,
): readonly string[] {
  const nextNames = new Set(slices.map((slice) => slice.name))
  const removed = (current?.slices ?? [])
    .filter((slice) => !nextNames.has(slice.name))
    .filter(({ isSingleton, hasData }) => !isSingleton && !hasData)
  if (removed.length === 0) return []
  if (placementFaults(name, [...removed, ...slices], records, hosts).length === 0) return []
  const names = removed.map((it) => it.name).join(', ')
  return [
    `the nodes do not have enough memory for both revisions, so instances of ${names} will stop before the new revision is fully running`,
  ]
}

/** Explains why new workers without a health check take long to roll out. */
function workerNotes(current: Deployment | undefined, next: Deployment): readonly string[] {
  if (next.minHealthyMs !== undefined) return []
  const seconds = workerMinHealthyMsOf(next) / 1_000
  return next.slices
    .filter((slice) => isUncheckedWorker(slice) && slice.instances > 0)
    .filter(({ build }) => !current?.slices.some((it) => it.build === build))
    .map(
      ({ name }) =>
        `${name} is a worker without a health check, so each new instance must run for ${seconds} s to show that it has started. To shorten this, serve a health check on an additional port: ports = ["admin"] and health = "admin:/health". Or set min_healthy_time (aether run --min-healthy-time)`,
    )
}

async function advisoryWarnings(
  { slices }: Deployment,
  { blobs, artifacts, reader }: PlanParts,
): Promise<readonly string[]> {
  const builds = slices.map(async ({ jar, dependencies }) => {
    const listed = dependencies && (await readClassPathList(blobs, dependencies.list.digest))
    return { jar, classPath: listed?.ok ? listed.value : undefined }
  })
  return artifacts.advisoryWarnings({ builds: await Promise.all(builds), caller: reader })
}

/**
 * Returns a warning for each method in `[routing]` that is missing from its slice, where the jar
 * allows this check.
 */
async function missingMethodWarnings(
  { slices, routes }: Deployment,
  jars: JarFiles,
): Promise<readonly string[]> {
  const notes = slices.map(async ({ name, jar }) => {
    const calls = routes
      .filter((route) => route.slice === name)
      .flatMap((route) => route.call?.method ?? [])
    if (calls.length === 0) return []
    const file = await jars.path(jar.digest)
    if (!file.ok) return []
    const missing = await missingMethods(file.value, [...new Set(calls)])
    return missing.map(
      (method) =>
        `[routing] refers to the method ${method}, but that method was not found in ${name}`,
    )
  })
  return (await Promise.all(notes)).flat()
}

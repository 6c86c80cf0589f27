/**
 * Chooses the Java version that a slice runs on. The revision stores the choice, so that installing
 * another JDK changes no running application.
 */
import type { Host, Instance, SliceSpec } from '../blueprint/index.ts'
import {
  type BlueprintRecord,
  type DeployedSlice,
  type Deployment,
  javaOf,
  type Records,
  versionsIn,
} from '../state/records.ts'
import { stableRevisionOf } from '../state/revisions.ts'

/** The state of a blueprint and of the nodes, from which a Java version is chosen. */
export type JavaContext = {
  readonly record: BlueprintRecord | undefined
  readonly instances: readonly Instance[]
  readonly hosts: readonly Host[]
}

export function javaContextOf(
  blueprint: string,
  { blueprints, assignments }: Pick<Records, 'blueprints' | 'assignments'>,
  hosts: readonly Host[],
): JavaContext {
  const stored = blueprints.get(blueprint)?.record
  const instances = assignments.get(blueprint)?.record.instances ?? []
  return { record: stored && withRunningJavas(stored, instances, hosts), instances, hosts }
}

/** A slice that needs Java. `javaVersion` is set if it belongs to a past revision. */
type JavaSlice = Pick<DeployedSlice, 'name' | 'artifact' | 'javaVersion'> & {
  readonly javaLeast: number
  /** The JDK that built the jar. */
  readonly buildJdk?: number | undefined
}

/**
 * Returns the Java version for a slice that does not set one, or undefined if no node has a version
 * that can run it. The slice's earlier version stays, unless it is too old for the jar, or another
 * version is installed on more of the nodes that run the slice.
 */
export function chooseJava(slice: JavaSlice, context: JavaContext): number | undefined {
  const hosts = context.hosts.filter(({ isDraining }) => !isDraining)
  const up = hosts.filter(({ downMs }) => downMs === 0)
  const occupied = hostsOf(slice.name, context.instances, hosts)
  const earlier = [slice.javaVersion, ...earlierJavas(slice, context.record)]
  const candidates = [...up, ...occupied].flatMap(({ javas }) => javas)
  const countWithJava = (among: readonly Host[], version: number) =>
    among.filter(({ javas }) => javas.includes(version)).length
  const earlierUseScore = (version: number) => {
    const index = earlier.indexOf(version)
    return index < 0 ? 0 : earlier.length - index
  }
  return bestVersion(
    candidates.filter((version) => version >= slice.javaLeast),
    [
      (version) => countWithJava(occupied, version),
      earlierUseScore,
      (version) => countWithJava(up, version),
      (version) => countWithJava(hosts, version),
      (version) => (version === slice.buildJdk ? 1 : 0),
    ],
  )
}

/**
 * Returns the version with the highest scores. `scores` is in order of importance, and the newest
 * version wins a tie.
 */
function bestVersion(
  versions: readonly number[],
  scores: readonly ((version: number) => number)[],
): number | undefined {
  const compare = (a: number, b: number) => {
    for (const score of scores) {
      const difference = score(b) - score(a)
      if (difference !== 0) return difference
    }
    return b - a
  }
  return [...new Set(versions)].sort(compare)[0]
}

/** Returns the Java versions of a slice's current revisions, starting with the stable revision. */
function earlierJavas(slice: JavaSlice, record: BlueprintRecord | undefined): readonly number[] {
  if (record === undefined) return []
  return [stableRevisionOf(record), ...versionsIn(record)].flatMap((revision) => {
    const predecessor = predecessorOf(slice, revision)
    if (predecessor === undefined) return []
    return javaOf(predecessor) ?? []
  })
}

/** Finds the slice of the same name or, after a rename, of the same artifact. */
function predecessorOf(
  { name, artifact }: Pick<SliceSpec, 'name' | 'artifact'>,
  { slices }: Deployment,
): DeployedSlice | undefined {
  const withoutVersion = (coordinates: string) => coordinates.split(':', 2).join(':')
  return (
    slices.find((it) => it.name === name) ??
    slices.find((it) => withoutVersion(it.artifact) === withoutVersion(artifact))
  )
}

function hostsOf(slice: string, instances: readonly Instance[], hosts: readonly Host[]) {
  return hosts.filter(({ id }) =>
    instances.some((it) => it.slice === slice && it.node === id && !it.isLeaving),
  )
}

/**
 * Returns the slice with its Java version. The version overwrites the end of the build digest, so
 * that another Java gives another build. A build whose Java was recorded while it was running keeps
 * its digest, so that applying it again restarts nothing.
 */
export function withJava(
  slice: DeployedSlice,
  javaVersion: number | undefined,
  { record }: JavaContext,
): DeployedSlice {
  if (javaVersion === undefined || javaVersion === slice.javaVersion) return slice
  const { build } = slice.applied ?? slice
  const revisions = record === undefined ? [] : versionsIn(record)
  const isRecorded = revisions
    .flatMap(({ slices }) => slices)
    .some((it) => it.javaVersion === javaVersion && (it.applied ?? it).build === build)
  if (isRecorded) return { ...slice, javaVersion }
  const suffix = `j${String(javaVersion).padStart(3, '0')}`
  return {
    ...slice,
    javaVersion,
    build: build.slice(0, -suffix.length) + suffix,
    applied: undefined,
  }
}

/**
 * Returns a past revision's slice for a rollback. The slice keeps its Java version, unless that
 * version is no longer installed, or another version is on more of the nodes that run the slice.
 */
export function withAvailableJava(slice: DeployedSlice, context: JavaContext): DeployedSlice {
  const { java, javaLeast } = slice
  if (java !== undefined || javaLeast === undefined) return slice
  return withJava(slice, chooseJava({ ...slice, javaLeast }, context), context)
}

/** Reports whether a slice needs Java but has no version, since it was applied before 0.7.0. */
export function hasUnrecordedJava(slice: DeployedSlice): boolean {
  return slice.javaLeast !== undefined && javaOf(slice) === undefined
}

/**
 * Returns the record with the running Java version set on each slice that has no version. Builds
 * stay the same. If the nodes run different versions, takes one that all of them have installed.
 * Returns `record` itself if nothing changes.
 */
export function withRunningJavas(
  record: BlueprintRecord,
  instances: readonly Instance[],
  hosts: readonly Host[],
): BlueprintRecord {
  const javas = new Map<string, number>()
  const slices = versionsIn(record).flatMap((revision) => revision.slices)
  for (const { name, build } of slices.filter(hasUnrecordedJava)) {
    const occupied = hostsOf(name, instances, hosts)
    const running = occupied.flatMap(({ runningJavas }) => runningJavas?.[build] ?? [])
    const common = running.filter((java) => occupied.every((host) => host.javas.includes(java)))
    const countRunning = (java: number) => running.filter((other) => other === java).length
    const version = bestVersion(common, [countRunning])
    if (version !== undefined) javas.set(build, version)
  }
  if (javas.size === 0) return record
  const { desired, good, canary } = record
  return {
    ...record,
    desired: withJavasOfBuilds(desired, javas),
    good: good && withJavasOfBuilds(good, javas),
    canary: canary && { ...canary, version: withJavasOfBuilds(canary.version, javas) },
  }
}

/** Sets the Java version of each slice that has none. `javas` maps builds to versions. */
export function withJavasOfBuilds<Revision extends Deployment>(
  revision: Revision,
  javas: ReadonlyMap<string, number>,
): Revision {
  const slices = revision.slices.map((slice) =>
    hasUnrecordedJava(slice) ? { ...slice, javaVersion: javas.get(slice.build) } : slice,
  )
  return { ...revision, slices }
}

/**
 * Explains that a slice's Java is missing on a node where the slice runs, or on all nodes. Returns
 * undefined if it is installed.
 */
export function missingJavaOf(
  slice: DeployedSlice,
  { instances, hosts }: Pick<JavaContext, 'instances' | 'hosts'>,
): string | undefined {
  const version = javaOf(slice)
  if (version === undefined || slice.javaLeast === undefined) return undefined
  // A node's memory is 0 until it has sent its first report.
  const reporting = hosts.filter(({ downMs, memoryBytes }) => downMs === 0 && memoryBytes > 0)
  const withoutJava = reporting.filter(({ javas }) => !javas.includes(version))
  const isOnNoNode = withoutJava.length === hosts.length
  const affected = isOnNoNode ? withoutJava : hostsOf(slice.name, instances, withoutJava)
  const nodes = affected.map(({ id }) => id)
  if (nodes.length === 0) return undefined
  const alternative =
    slice.java === undefined
      ? 'apply the blueprint again to choose another version'
      : `change java = ${version} in the blueprint and apply it`
  return `${slice.name} needs Java ${version}, which is missing on ${nodes.join(', ')}, so its instances cannot start there. Install Java ${version}, or ${alternative}`
}

/** Returns warnings about the Java versions that were chosen for a new revision. */
export function javaWarnings(
  current: Deployment | undefined,
  next: Deployment,
  hosts: readonly Host[],
): readonly string[] {
  return next.slices.flatMap((slice) => {
    const { name, javaVersion, javaLeast = 0 } = slice
    if (javaVersion === undefined) return []
    const predecessor = current && predecessorOf(slice, current)
    const before = predecessor && javaOf(predecessor)
    if (before === javaVersion) return []
    const warnings: string[] = []
    if (before !== undefined) {
      const reason =
        before < javaLeast
          ? `its classes require Java ${javaLeast} or newer`
          : `Java ${before} is missing on nodes that run it`
      warnings.push(`${name} moves from Java ${before} to Java ${javaVersion}, because ${reason}`)
    }
    const excluded = hosts
      .filter(({ downMs, javas }) => downMs === 0 && javas.some((it) => it >= javaLeast))
      .filter(({ javas }) => !javas.includes(javaVersion))
      .map(({ id }) => id)
    if (excluded.length > 0) {
      warnings.push(
        `${name} cannot run on ${excluded.join(', ')} until Java ${javaVersion} is installed there`,
      )
    }
    return warnings
  })
}

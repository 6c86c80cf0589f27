import type { BlobStore, ControlStore, Unavailable } from '../../base/port.ts'
import { err, ok, type Result } from '../../base/result.ts'
import type { RunningBuild } from '../../slice/index.ts'
import { readClassPathList } from '../state/class-path-list.ts'
import {
  ASSIGNMENTS,
  type Assignment,
  BLUEPRINTS,
  type BlueprintRecord,
  decodeBlueprintRecord,
  decodeRecord,
} from '../state/records.ts'
import { unreadable } from './artifacts-in-use.ts'

/**
 * Returns the desired and canary builds of all blueprints, plus previous builds that still have
 * instances.
 */
export async function runningBuilds(
  control: ControlStore,
  blobs: BlobStore,
): Promise<Result<readonly RunningBuild[], Unavailable>> {
  const [blueprints, assignments] = await Promise.all([
    control.list(BLUEPRINTS),
    control.list(ASSIGNMENTS),
  ])
  if (!blueprints.ok) return blueprints
  if (!assignments.ok) return assignments
  const encodedAssignments = new Map(assignments.value.map(({ key, value }) => [key, value]))
  const builds: RunningBuild[] = []
  for (const { key, value } of blueprints.value) {
    const blueprint = key.slice(BLUEPRINTS.length)
    const record = decodeBlueprintRecord(value)
    if (record === undefined) return err(unreadable(key))
    const encoded = encodedAssignments.get(ASSIGNMENTS + blueprint)
    const assignment = encoded ? decodeRecord<Assignment>(encoded) : undefined
    const allInstances = assignment?.instances ?? []
    for (const { role, slice } of slicesOf(record)) {
      const { name, build, jar, dependencies } = slice
      const buildInstances = allInstances.filter((it) => it.slice === name && it.build === build)
      if (role === 'previous' && buildInstances.length === 0) continue
      const classPath = dependencies && (await readClassPathList(blobs, dependencies.list.digest))
      if (classPath?.ok === false) {
        return err({ kind: 'unavailable', reason: `${jar.artifact}: ${classPath.error}` })
      }
      const instances = buildInstances.map(({ id, node }) => ({ id, node }))
      builds.push({ blueprint, slice: name, role, jar, classPath: classPath?.value, instances })
    }
  }
  return ok(builds)
}

/**
 * Returns a record's slices with their roles. A build that several versions share is listed once,
 * with the first role.
 */
function slicesOf({ desired, canary, good }: BlueprintRecord) {
  const versions = [
    { role: 'desired', version: desired },
    { role: 'canary', version: canary?.version },
    { role: 'previous', version: good },
  ] as const
  const all = versions.flatMap(({ role, version }) =>
    (version?.slices ?? []).map((slice) => ({ role, slice })),
  )
  const byBuild = Map.groupBy(all, ({ slice }) => `${slice.name} ${slice.build}`)
  return [...byBuild.values()].flatMap((duplicates) => duplicates.slice(0, 1))
}

import type { BlobStore, ControlStore, Unavailable } from '../../base/port.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { jarsIn } from '../services/service-change.ts'
import { readClassPathList } from '../state/class-path-list.ts'
import {
  BLUEPRINTS,
  decodeBlueprintRecord,
  decodeRecord,
  type Jar,
  SERVICES,
  type ServiceRecord,
  versionsIn,
} from '../state/records.ts'

/**
 * Returns the coordinates of all jars that are running, being rolled out, or needed to roll back a
 * failed rollout.
 */
export async function artifactsInUse(
  control: ControlStore,
  blobs: BlobStore,
): Promise<Result<readonly string[], Unavailable>> {
  const [blueprints, services] = await Promise.all([
    control.list(BLUEPRINTS),
    control.list(SERVICES),
  ])
  if (!blueprints.ok) return blueprints
  if (!services.ok) return services
  const jars: Jar[] = []
  for (const { key, value } of blueprints.value) {
    const record = decodeBlueprintRecord(value)
    if (record === undefined) return err(unreadable(key))
    for (const { jar, dependencies } of versionsIn(record).flatMap(({ slices }) => slices)) {
      jars.push(jar)
      if (dependencies === undefined) continue
      const classPath = await readClassPathList(blobs, dependencies.list.digest)
      if (!classPath.ok) {
        return err({ kind: 'unavailable', reason: `${jar.artifact}: ${classPath.error}` })
      }
      jars.push(...classPath.value)
    }
  }
  for (const { key, value } of services.value) {
    const record = decodeRecord<ServiceRecord>(value)
    if (record === undefined) return err(unreadable(key))
    jars.push(...jarsIn(record))
  }
  return ok(jars.map(({ artifact }) => artifact))
}

export function unreadable(key: string): Unavailable {
  return { kind: 'unavailable', reason: `${key} was written by a newer version of Aether` }
}

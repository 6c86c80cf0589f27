import type { ControlStore, Unavailable } from '../../base/port.ts'
import { ok, type Result } from '../../base/result.ts'
import type { RunningJar } from '../../slice/index.ts'
import {
  BLUEPRINTS,
  decodeBlueprintRecord,
  decodeRecord,
  SERVICES,
  type ServiceRecord,
  versionsIn,
} from '../state/records.ts'

/**
 * Returns the jars that blueprints and services are running, rolling out or keeping for a rollback.
 * Skips records that this release cannot decode.
 */
export async function runningJars(
  control: ControlStore,
): Promise<Result<readonly RunningJar[], Unavailable>> {
  const [blueprints, services] = await Promise.all([
    control.list(BLUEPRINTS),
    control.list(SERVICES),
  ])
  if (!blueprints.ok) return blueprints
  if (!services.ok) return services
  const jars: RunningJar[] = []
  for (const { key, value } of blueprints.value) {
    const record = decodeBlueprintRecord(value)
    const name = key.slice(BLUEPRINTS.length)
    if (record === undefined) continue
    for (const slice of versionsIn(record).flatMap(({ slices }) => slices)) {
      jars.push({ kind: 'blueprint', name, slice: slice.name, artifact: slice.jar.artifact })
    }
  }
  for (const { key, value } of services.value) {
    const { current, next } = decodeRecord<ServiceRecord>(value) ?? {}
    const name = key.slice(SERVICES.length)
    for (const { jar } of [current, next].filter((version) => version !== undefined)) {
      jars.push({ kind: 'service', name, artifact: jar.artifact })
    }
  }
  const distinct = new Map(jars.map((jar) => [JSON.stringify(jar), jar]))
  return ok([...distinct.values()])
}

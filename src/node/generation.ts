import { compareVersions } from '../base/service-version.ts'
import type { Cluster } from '../cluster/cluster.driver.ts'
import { decodeRecord, SERVICES, type ServiceRecord } from '../platform/index.ts'
import type { Hosting } from '../slice/index.ts'
import { RESTORE } from './backup/control-keys.ts'

type Control = Cluster['control']

/**
 * Implements `Hosting.generation`. It may be called for every request, so the result is cached per
 * control state revision.
 */
export function createGenerationLookup(service: string, control: Control): Hosting['generation'] {
  let cached: { revision: number; version: string; generation: string | undefined } | undefined
  return (version) => {
    const { revision } = control
    if (cached?.revision !== revision || cached.version !== version) {
      cached = { revision, version, generation: computeGeneration(control, service, version) }
    }
    return cached.generation
  }
}

function computeGeneration(
  { applied }: Control,
  service: string,
  version: string,
): string | undefined {
  const entry = applied.get(SERVICES + service)
  const restore = applied.get(RESTORE)
  if (entry === undefined || restore?.value.endsWith(' running')) return undefined
  const record = decodeRecord<ServiceRecord>(entry.value)
  if (record === undefined) return undefined
  const { current, next = current } = record
  const hasOlderVersion = [current, next].some(
    (release) => compareVersions(release.version, version) < 0,
  )
  return hasOlderVersion ? undefined : `${entry.revision} ${restore?.value ?? 'not restored'}`
}

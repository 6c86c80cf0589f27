import { systemEventLoop } from '../base/event-loop.driver.ts'
import { Pace } from '../base/pace.ts'
import { sleep, systemClock, systemJobs } from '../base/system-clock.driver.ts'
import type { InlineContext } from '../slice/index.ts'
import { createBackend } from './admin/backend.ts'
import { registryFeature } from './admin/registry-feature.ts'
import { advisoriesFeature } from './advisories/feature.driver.ts'
import { BuildCaches } from './build-cache/build-caches.ts'
import { Mirror } from './bundles/mirror.ts'
import { createCore } from './core.ts'
import { JsonService } from './json-service.ts'
import { cleanupFeature } from './lifecycle/cleanup/cleanup-feature.ts'
import { mountAll } from './mounts.http.ts'
import { ClaimDerivation } from './policy/claims/claim-derivation.ts'
import { usageFeature } from './policy/usage/usage-feature.ts'
import { decompress } from './proxy/decompress.driver.ts'
import { LocationBackfill } from './read/location-backfill.ts'
import { ArtifactCatalog } from './search/feature.driver.ts'
import { ArtifactService } from './service.ts'
import { SpaceMonitor } from './space/space-monitor.ts'
import { stageFeature } from './stages/stage-feature.ts'
import { OutboxRecovery } from './write/outbox-recovery.ts'
import { trashFeature } from './write/trash/trash-feature.ts'

/** A component that runs jobs, or has state to load at startup or to save at shutdown. */
type Feature = { open?(): unknown; close?(): unknown }

export type Features = ReturnType<typeof createFeatures>

/**
 * Creates the core and the features for one run of the service. Features are opened in the order in
 * which they are added.
 */
export function createFeatures(context: InlineContext) {
  const jobs = systemJobs((fields, message) => context.log.warn(fields, message))
  context.metrics.jobs(() => jobs.statuses())
  const pace = new Pace(systemEventLoop)
  const core = createCore(context, { jobs, monotonic: systemClock, sleep, decompress, pace })
  const features: Feature[] = [core.blockStore, core.advisories, core.quotas, core.storage]
  const add = <Added extends Feature>(feature: Added) => {
    features.push(feature)
    return feature
  }

  const caches = new BuildCaches(core)
  const { registry } = add(registryFeature(core, caches))
  const catalog = add(new ArtifactCatalog(core))
  const advisories = add(advisoriesFeature(core, catalog))
  const mirror = new Mirror(core, advisories.updates.update)
  add(mirror.wanted)
  const cleanup = add(cleanupFeature(core, catalog.index))
  const { stages } = add(stageFeature(core, advisories.contents))
  add(caches)
  add(trashFeature(core, caches.eviction))
  add(core.guesser)
  add(usageFeature(core))
  const space = add(new SpaceMonitor(core, catalog.search, caches))
  const claimDerivation = add(new ClaimDerivation(core))
  add(core.claimCheck)
  add(new LocationBackfill(core))
  const recovery = new OutboxRecovery(core)
  const service = new ArtifactService(core)

  return {
    core,
    registry,
    catalog,
    advisories,
    cleanup,
    stages,
    space,
    claimDerivation,
    service,
    jsonService: new JsonService(service, core.repositories),
    backend: createBackend(core, { registry, catalog, mirror }),
    async open(): Promise<void> {
      for (const feature of features) await feature.open?.()
      recovery.open()
      mountAll(core, { catalog, mirror, caches })
    },
    async close(): Promise<void> {
      await Promise.all([jobs.close(), ...features.map((feature) => feature.close?.())])
      // Close these last, because the outbox can be drained only after all writers have stopped.
      await Promise.all([core.proxies.close(), recovery.close()])
    },
  }
}

import { ChangeSignal } from '../base/change-signal.ts'
import { systemClock } from '../base/system-clock.driver.ts'
import { AccessControl } from './access/access-control.ts'
import { accessSettingsOf } from './access-options.ts'
import type { ClusterWait } from './cluster-wait.ts'
import type { HttpServer } from './http/server.ts'
import type { NodeOptions, NodeParts } from './node-parts.ts'
import { newRequestId } from './request-id.ts'
import type { Survivor } from './survivor.ts'

type AccessParts = {
  readonly http: Pick<HttpServer, 'useAccess'>
  readonly survivor: Survivor
  readonly wait: ClusterWait
}

/**
 * Creates the node's tokens and permissions, which `BringUp` loads later. Each change goes to the
 * HTTP server, and then fires `accessChanges`.
 */
export function createAccess(
  { cluster, auditor }: NodeParts,
  { config, logger }: NodeOptions,
  { http, survivor, wait }: AccessParts,
): { readonly access: AccessControl; readonly accessChanges: ChangeSignal } {
  const accessChanges = new ChangeSignal(systemClock)
  const access = new AccessControl({
    settings: accessSettingsOf(config),
    audit: (action, subject) => auditor.record({ by: 'aether', action, subject }),
    control: {
      control: survivor.control,
      newRequestId,
      waitUntilAvailable: () => wait.until(() => survivor.isReadingLocally || wait.isAvailable),
    },
    map: cluster.map,
    lease: cluster.lease,
    reachedMs: () => cluster.deletionClock.reachedMs(),
    onChange: (state) => {
      http.useAccess(state)
      accessChanges.notify()
    },
    jobs: cluster.jobs,
    log: logger,
  })
  return { access, accessChanges }
}

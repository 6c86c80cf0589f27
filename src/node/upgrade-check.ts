/** The part of `aether start --check` that tells whether a cluster can be upgraded node by node. */
import { AetherError } from '../base/fault.ts'
import { PREVIOUS_RELEASE, STOP_ALL_NODES } from '../base/previous-release.ts'
import { VERSION } from '../base/program-version.disk.ts'
import type { CheckedControl } from '../cluster/data-check.driver.ts'
import { FLOOR_LEVEL } from '../cluster/index.ts'
import { isRunning, readNode } from '../platform/agent/shutdown.process.ts'
import { decodeRecords, PLATFORM, replacementFor, requiredServices } from '../platform/index.ts'
import type { Bundled } from '../platform/services/catalog.driver.ts'

export type UpgradeCheck = {
  readonly steps: string[]
  /** Why the running node must not restart into this version. */
  readonly refusal?: AetherError | undefined
}

/** Refuses only while an earlier version runs on `data`, whose rolling restart then stops. */
export async function checkUpgrade(
  data: string,
  control: CheckedControl | undefined,
  bundled: readonly Bundled[],
): Promise<UpgradeCheck> {
  const obstacle = control?.hasPeers ? findObstacle(control, bundled) : undefined
  const node = readNode(data)
  if (obstacle === undefined || node?.version === VERSION) return { steps: [] }
  if (node !== undefined && (await isRunning(node))) return { steps: [], refusal: obstacle }
  return { steps: [`${obstacle.message} ${obstacle.next}`] }
}

function findObstacle(control: CheckedControl, bundled: readonly Bundled[]) {
  if (control.level < FLOOR_LEVEL) {
    const problem = `a rolling upgrade to ${VERSION} needs ${PREVIOUS_RELEASE} on all members, and this cluster has not run it on all of them.`
    return new AetherError('member-too-old', problem, STOP_ALL_NODES)
  }
  const records = decodeRecords(control.applied.list(PLATFORM))
  const tooOld = [...records.services]
    .filter(([name, { record }]) => record.isInside || requiredServices(records).has(name))
    .filter(([name, { record }]) => replacementFor(name, record.current.version, bundled))
    .map(([name, { record }]) => `${name} ${record.current.version}`)
  if (tooOld.length === 0) return undefined
  return new AetherError(
    'member-too-old',
    `${VERSION} would replace ${tooOld.join(', ')} on all nodes at once, which interrupts them and empties memory caches.`,
    `To avoid that, first upgrade them while the nodes run ${PREVIOUS_RELEASE}: aether infra upgrade <service>`,
  )
}

import type { NodeId } from '../../base/ids.ts'

/** Returns the control key where a node publishes its zone. An empty value means no zone. */
export function zoneKey(node: NodeId): string {
  return `cluster/zones/${node}`
}

import { assert } from '../../base/assert.ts'
import type { NodeId } from '../../base/ids.ts'
import { parseDescriptor, type ServiceDescriptor } from '../../slice/service/index.ts'
import type { ServiceRecord, ServiceVersion } from '../state/records.ts'
import { versionsOn } from './service-change.ts'

let defaults: ServiceDescriptor | undefined

/** Returns a version's descriptor, or the defaults if its jar has none. */
export function descriptorOf({
  descriptor,
}: Pick<ServiceVersion, 'descriptor'>): ServiceDescriptor {
  if (descriptor !== undefined) return descriptor
  if (defaults !== undefined) return defaults
  const parsed = parseDescriptor(new Uint8Array())
  assert(parsed.ok, 'an empty descriptor is valid')
  defaults = parsed.value
  return defaults
}

/** Returns the descriptor of the newest version that `node` runs. */
export function descriptorOn(node: NodeId, record: ServiceRecord): ServiceDescriptor {
  return descriptorOf(versionsOn(node, record).at(-1) ?? record.current)
}

import type { NodeId } from '../../base/ids.ts'
import { releasedDescriptor } from '../../compat/index.ts'
import type { ServiceDescriptor } from '../../slice/service/index.ts'
import type { ServiceRecord, ServiceVersion } from '../state/records.ts'
import { versionsOn } from './service-change.ts'

/** Returns a version's descriptor, or the built-in fallback if its jar has none. */
export function descriptorOf(
  service: string,
  { descriptor }: Pick<ServiceVersion, 'descriptor'>,
): ServiceDescriptor {
  return descriptor ?? releasedDescriptor(service)
}

/** Returns the descriptor of the newest version that `node` runs. */
export function descriptorOn(
  node: NodeId,
  service: string,
  record: ServiceRecord,
): ServiceDescriptor {
  return descriptorOf(service, versionsOn(node, record).at(-1) ?? record.current)
}

/** The parts of Kafka that are refused by name. */
import type { Broker } from '../broker.ts'
import { ERROR, type Failure } from './errors.ts'

export const NO_TRANSACTIONS =
  "Aether does not support Kafka's transactions: remove transactional.id (in Spring Boot, " +
  'transaction-id-prefix). Idempotent producers work'

export const NO_SHARE_GROUPS =
  "Aether does not support Kafka's share groups: use a consumer group, or a queue"

export const NO_NEW_GROUP_PROTOCOL =
  "Aether does not support Kafka's new group protocol: set group.protocol=classic"

/** Also logs the reason, since some clients show only the name of the error. */
export function refuseFeature(broker: Broker, clientId: string, reason: string): Failure {
  broker.warn({ clientId }, reason)
  return { errorCode: ERROR.unsupportedVersion, errorMessage: reason }
}

/** Why a request with this API key is not served. */
export function describeUnsupported(key: number): string {
  if ([24, 25, 26, 27, 28, 65, 66].includes(key)) return NO_TRANSACTIONS
  if ([69, 88, 89].includes(key)) return NO_NEW_GROUP_PROTOCOL
  if ([76, 77, 78, 79, 90, 91, 92].includes(key)) return NO_SHARE_GROUPS
  return `Aether does not support the Kafka request with API key ${key}`
}

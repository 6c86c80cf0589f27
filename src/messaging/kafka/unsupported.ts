/** Error messages for the Kafka features that Aether does not support. */
import type { Broker } from '../broker.ts'
import { ERROR, type Failure } from './errors.ts'

export const NO_TRANSACTIONS =
  "Aether does not support Kafka's transactions: remove transactional.id (in Spring Boot, " +
  'transaction-id-prefix). Idempotent producers work'

export const NO_SHARE_GROUPS =
  "Aether does not support Kafka's share groups: use a consumer group, or a queue"

export const NO_NEW_GROUP_PROTOCOL =
  "Aether does not support Kafka's new group protocol: set group.protocol=classic"

const TRANSACTION_API_KEYS = [24, 25, 26, 27, 28, 65, 66]
const NEW_GROUP_API_KEYS = [69, 88, 89]
const SHARE_GROUP_API_KEYS = [76, 77, 78, 79, 90, 91, 92]

/**
 * Returns the error for an unsupported feature. Also logs it, as some clients show only its code.
 */
export function rejectFeature(broker: Broker, clientId: string, reason: string): Failure {
  broker.warn({ clientId }, reason)
  return { errorCode: ERROR.unsupportedVersion, errorMessage: reason }
}

/** Returns the error message for an unsupported API key. */
export function describeUnsupported(key: number): string {
  if (TRANSACTION_API_KEYS.includes(key)) return NO_TRANSACTIONS
  if (NEW_GROUP_API_KEYS.includes(key)) return NO_NEW_GROUP_PROTOCOL
  if (SHARE_GROUP_API_KEYS.includes(key)) return NO_SHARE_GROUPS
  return `Aether does not support the Kafka request with API key ${key}`
}

/** The parts of Kafka that are refused by name. */

export const NO_TRANSACTIONS =
  "Aether does not support Kafka's transactions: remove transactional.id (in Spring Boot, " +
  'transaction-id-prefix). Idempotent producers work'

export const NO_SHARE_GROUPS =
  "Aether does not support Kafka's share groups: use a consumer group, or a queue"

const NO_NEW_GROUP_PROTOCOL =
  "Aether does not support Kafka's new group protocol: set group.protocol=classic"

/** Why a request with this API key is not served. */
export function describeUnsupported(key: number): string {
  if ([24, 25, 26, 27, 28, 65, 66].includes(key)) return NO_TRANSACTIONS
  if ([68, 69, 88, 89].includes(key)) return NO_NEW_GROUP_PROTOCOL
  if ([76, 77, 78, 79, 90, 91, 92].includes(key)) return NO_SHARE_GROUPS
  return `Aether does not support Kafka's request ${key}`
}

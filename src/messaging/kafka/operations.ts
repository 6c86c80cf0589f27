/**
 * Client permissions as bit sets of Kafka's `AclOperation`. Admin tools read them to decide which
 * actions to offer.
 */

const READ = 1 << 3
const WRITE = 1 << 4
const CREATE = 1 << 5
const DELETE = 1 << 6
const ALTER = 1 << 7
const DESCRIBE = 1 << 8
const DESCRIBE_CONFIGS = 1 << 10
const ALTER_CONFIGS = 1 << 11
const IDEMPOTENT_WRITE = 1 << 12

export const OPERATIONS = {
  cluster: CREATE | DESCRIBE | DESCRIBE_CONFIGS | IDEMPOTENT_WRITE,
  ownTopic: READ | WRITE | CREATE | DELETE | ALTER | DESCRIBE | DESCRIBE_CONFIGS | ALTER_CONFIGS,
  sharedTopic: READ | WRITE | DESCRIBE | DESCRIBE_CONFIGS,
  group: READ | DELETE | DESCRIBE,
  /** Kafka's placeholder when a request does not include authorized operations. */
  notRequested: -(2 ** 31),
}

import * as z from 'zod/mini'
import { endpoint, type Infer } from './endpoint.ts'
import { Link } from './links.ts'
import { Outage } from './services.ts'

/** A member's last report of its own health. It may be stale if the member is down. */
const Vitals = z.object({
  /** A random id that changes each time the process starts. */
  boot: z.string(),
  /** The member's Aether version. Absent if it is too old to report one. */
  version: z.optional(z.string()),
  startedMs: z.number(),
  isReady: z.boolean(),
  diskTotalBytes: z.number(),
  diskFreeBytes: z.number(),
  isFull: z.boolean(),
  /** The longest recent or pending disk sync. */
  diskWaitMs: z.optional(z.number()),
  /** Stalls of the process during the last minute. Absent if there are none. */
  stalls: z.optional(z.object({ count: z.number(), totalMs: z.number(), longestMs: z.number() })),
  /** Whether reads from the object store fail. Absent without a store. */
  isStoreUnreadable: z.optional(z.boolean()),
  missingChunks: z.number(),
  hasAllChunks: z.boolean(),
  /** Storage status. */
  storage: z.optional(z.object({ isCatchingUp: z.boolean(), lostChunks: z.number() })),
})

const CopyCounts = z.array(z.object({ copies: z.number(), count: z.number() }))

const Copies = z.object({
  isCounted: z.boolean(),
  partitions: CopyCounts,
  chunks: CopyCounts,
  chunksAgeMs: z.optional(z.number()),
  damagedRecords: z.number(),
  unreferencedBytes: z.number(),
})

const Member = z.object({
  id: z.string(),
  address: z.string(),
  zone: z.optional(z.string()),
  role: z.enum(['voter', 'learner']),
  state: z.enum(['up', 'suspected', 'leaving', 'down']),
  isConnected: z.boolean(),
  /** Why a running member is unreachable, such as a different secret. */
  cause: z.optional(z.string()),
  /** Why this node exchanges no data with the member. */
  conflict: z.optional(z.enum(['rolled-back', 'diverged'])),
  behindSlots: z.optional(z.number()),
  mayLackMembership: z.optional(z.boolean()),
  replicas: z.number(),
  replicasBehind: z.number(),
  heldBytes: z.optional(z.number()),
  isDraining: z.optional(z.boolean()),
  remaining: z.optional(z.array(z.string())),
  isAbsent: z.optional(z.boolean()),
  isDiskStalled: z.optional(z.boolean()),
  duplicateAt: z.optional(z.string()),
  vitals: z.optional(Vitals),
})

const Zone = z.object({
  name: z.string(),
  isNeededForQuorum: z.boolean(),
  dependentPartitions: z.number(),
})

const Moves = z.object({
  partitions: z.number(),
  copying: z.number(),
  bytesLeft: z.number(),
  bytesPerSecond: z.number(),
  secondsLeft: z.optional(z.number()),
  nodes: z.array(z.object({ node: z.string(), incoming: z.number(), outgoing: z.number() })),
})

const Partitions = z.object({
  tableVersion: z.number(),
  total: z.number(),
  replicas: z.optional(z.number()),
  underReplicated: z.number(),
  led: z.array(z.object({ node: z.string(), partitions: z.number() })),
  removed: z.optional(z.array(z.string())),
  withoutMajority: z.optional(z.number()),
  lost: z.optional(z.number()),
  stranded: z.optional(z.number()),
  moves: z.optional(Moves),
  awaitsUpgrade: z.optional(z.boolean()),
})

/** Clock status. The fields are documented in `cluster/time/cluster-clock.ts`. */
const Clocks = z.object({
  isKnown: z.boolean(),
  offsets: z.array(z.object({ node: z.string(), aheadMs: z.number() })),
  jump: z.optional(z.object({ byMs: z.number(), waitMs: z.number() })),
})

const AwaitedNodes = z.array(z.object({ node: z.string(), reason: z.string() }))

/** Key status. The fields are documented in `cluster/keys/key-status.ts`. */
const Keys = z.object({
  encryption: z.object({
    keyId: z.optional(z.string()),
    nextKeyId: z.optional(z.string()),
    waitingFor: AwaitedNodes,
    withPreviousKey: z.array(z.string()),
  }),
  secret: z.object({ waitingFor: AwaitedNodes, withPreviousSecret: z.array(z.string()) }),
})

/**
 * The responding node's view of the cluster. The fields are documented in
 * `cluster/membership/admin.ts`.
 */
export const ClusterStatus = z.object({
  cluster: z.string(),
  self: z.string(),
  epoch: z.number(),
  slot: z.number(),
  hasQuorum: z.boolean(),
  members: z.array(Member),
  waiting: z.array(z.object({ id: z.string(), address: z.string() })),
  partitions: z.optional(Partitions),
  /** The effect of losing each zone. Absent without zones. */
  zones: z.optional(z.array(Zone)),
  copies: z.optional(Copies),
  clocks: z.optional(Clocks),
  /** Settings that differ between nodes but must be equal. Each group of nodes shares one value. */
  settingDifferences: z.optional(
    z.array(z.object({ setting: z.string(), groups: z.array(z.array(z.string())) })),
  ),
  /** Status of the encryption key and the cluster secret. */
  keys: z.optional(Keys),
  /** Required services that are unavailable on a node. */
  serviceOutages: z.optional(z.array(z.extend(Outage, { service: z.string() }))),
  /** The links between processes on different nodes. */
  links: z.optional(z.array(Link)),
  /** What the start of a new or upgraded cluster is waiting for. Absent once it has served. */
  barrier: z.optional(z.string()),
})
export type ClusterStatus = Infer<typeof ClusterStatus>

const NodeName = z.string().check(z.minLength(1), z.maxLength(255))

export const getCluster = endpoint({
  method: 'GET',
  path: '/cluster',
  summary: "Get this node's view of members and partitions, even without a quorum",
  right: 'monitor',
  response: ClusterStatus,
})

export const addMember = endpoint({
  method: 'POST',
  path: '/cluster/members',
  summary: 'Add a node that is waiting to join',
  right: 'administer',
  audit: { action: 'add', subject: 'node {id}' },
  body: z.strictObject({ id: NodeName }),
  usage: 'The request body must specify the node to add: {"id":"n4"}.',
  status: 201,
  response: ClusterStatus,
})

export const removeMember = endpoint({
  method: 'DELETE',
  path: '/cluster/members/{id}',
  summary: 'Permanently remove a member, and rebuild its replicas on other nodes',
  right: 'administer',
  audit: { action: 'remove', subject: 'node {id}' },
  query: z.object({ force: z.optional(z.stringbool()) }),
  response: ClusterStatus,
})

export const drainMember = endpoint({
  method: 'PUT',
  path: '/cluster/members/{id}/drain',
  summary: "Move a member's data and instances to other nodes, then remove it from the cluster",
  right: 'administer',
  audit: { action: 'drain', subject: 'node {id}' },
  status: 202,
  response: ClusterStatus,
})

export const cancelDrain = endpoint({
  method: 'DELETE',
  path: '/cluster/members/{id}/drain',
  summary: 'Cancel a drain and keep the member',
  right: 'administer',
  audit: { action: 'cancel', subject: 'drain of node {id}' },
  response: ClusterStatus,
})

export const setReplicas = endpoint({
  method: 'PUT',
  path: '/cluster/replicas',
  summary: 'Set the replica count for all data',
  right: 'administer',
  audit: { action: 'set' },
  body: z.strictObject({ count: z.literal([3, 5]) }),
  usage: 'The request body must specify the number of copies: {"count":3} or {"count":5}.',
  response: ClusterStatus,
})

export const restartMember = endpoint({
  method: 'POST',
  path: '/cluster/restart',
  summary: 'Restart a node; only one node can restart at a time',
  right: 'administer',
  audit: false,
  body: z.strictObject({
    node: NodeName,
    boot: z.optional(z.string().check(z.minLength(1), z.maxLength(64))),
  }),
  usage:
    'The request body must specify the node to restart: {"node":"n2"}. ' +
    'Optional: add "boot" from the cluster status. The node then restarts only if it is still the same process.',
  status: 202,
  response: z.object({ node: z.string(), boot: z.string() }),
})

export const checkMemberRestart = endpoint({
  method: 'GET',
  path: '/cluster/members/{id}/restart-check',
  summary: 'Check that a node can restart, and get the version that it would run after the restart',
  right: 'administer',
  response: z.object({ isChecked: z.boolean(), version: z.optional(z.string()) }),
})

export const acceptLoss = endpoint({
  method: 'PUT',
  path: '/cluster/accept-loss',
  summary: 'Accept data loss, and bring lost partitions back online with the data that remains',
  right: 'administer',
  audit: { action: 'accept', subject: 'loss of partitions' },
  response: ClusterStatus,
})

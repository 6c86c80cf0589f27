/** The settings of a node in a cluster, and what follows from them. */
import type { NodeId } from '../base/ids.ts'
import type { NodeCertificates } from './keys/index.ts'
import type { Founding } from './membership/consensus-directory.driver.ts'
import { shouldFound } from './membership/discovery.driver.ts'
import type { Report, TransportCallbacks } from './membership/index.ts'
import { type InvitationListener, parseAddress, type Transport } from './wire/index.ts'
import { TcpTransport } from './wire/transport.tcp.ts'

/**
 * The settings of a node in a cluster. For a founder the peers are those that form the
 * cluster, itself included; for a joining node they are the nodes to ask. Once a node is a member,
 * the committed members count; the peers then only help to find members that are not at their
 * committed addresses.
 */
export type Peering = {
  /** The name of the cluster; nodes of another one are refused. */
  readonly name: string
  readonly id: NodeId
  /** At least 32 bytes that all nodes share. */
  readonly secret: Uint8Array
  /** Accepted too, while the secret changes. */
  readonly previousSecret?: Uint8Array | undefined
  /** The node waits to be added to an existing cluster and never forms one. */
  readonly join: boolean
  /**
   * The node adds those that ask to join. Unless it has `join`, it also finds out by itself whether
   * it has to found the cluster: see `discovery.driver.ts`.
   */
  readonly autoJoin?: boolean | undefined
  /** Only `aether cluster init` or `join` lets an empty data directory begin. */
  readonly needsEnrollment?: boolean | undefined
  /** `host:port` to listen on. */
  readonly listen: string
  /** `host:port` under which the other nodes reach this one. */
  readonly address: string
  /** `host:port` of each node by its id. */
  readonly peers: ReadonlyMap<NodeId, string>
  /**
   * Where this node is: the replicas of a partition are put into different ones. Without it the
   * node is a zone of its own.
   */
  readonly zone: string | undefined
  /** How long a member may be down before its copies are rebuilt; 30 minutes if absent. */
  readonly replaceAfterMs?: number | undefined
  readonly tls: NodeCertificates | undefined
  readonly invitations?: InvitationListener | undefined
}

/** The name of a single node, and of its cluster. */
const ALONE = 'node-1' as NodeId
const DEFAULT_NAME = 'aether'

/** The names of the cluster and of the node with these settings. */
export function namesOf(peering: Peering | undefined): { cluster: string; self: NodeId } {
  return { cluster: peering?.name ?? DEFAULT_NAME, self: peering?.id ?? ALONE }
}

/** How a data directory with these settings begins. `report` hears whom an empty one waits for. */
export function foundingOf(peering: Peering | undefined, report: Report = () => {}): Founding {
  if (peering === undefined) return { kind: 'form', founders: new Map([[ALONE, '']]) }
  const { name: cluster, id: self, address, peers, join, autoJoin } = peering
  const contacts = new Map([...peers].filter(([id]) => id !== self))
  if (peering.needsEnrollment) return { kind: 'enrolled', contacts, address }
  if (!autoJoin) return join ? { kind: 'join', contacts } : { kind: 'form', founders: peers }
  const discovery = { cluster, self, address, contacts, connect: connectWith(peering), report }
  return {
    kind: 'auto',
    contacts,
    address,
    shouldFound: async () => !join && shouldFound(discovery),
  }
}

/** Makes transports to the other nodes. */
export function connectWith(peering: Peering): (callbacks: TransportCallbacks) => Transport {
  const { secret, previousSecret, tls, invitations } = peering
  const listen = parseAddress(peering.listen) ?? { host: '127.0.0.1', port: 0 }
  return (callbacks) =>
    new TcpTransport({
      ...callbacks,
      secret,
      previousSecret,
      invitations,
      listen,
      ...(tls && { tls }),
    })
}

/** A node's cluster settings, and the names, founding mode and transport derived from them. */
import type { NodeId } from '../base/ids.ts'
import type { NodeCertificates } from './keys/index.ts'
import type { Founding } from './membership/consensus-directory.driver.ts'
import { shouldFound } from './membership/discovery.driver.ts'
import type { Report, TransportCallbacks } from './membership/index.ts'
import { type InvitationListener, parseAddress, type Transport } from './wire/index.ts'
import { TcpTransport } from './wire/transport.tcp.ts'

/**
 * A node's cluster settings. For a founder, `peers` lists all founders, including itself. For a
 * joining node, it lists the nodes to contact. Once a node is a member, the committed member list
 * applies, and `peers` only helps to find members that are not at their committed addresses.
 */
export type Peering = {
  /** Cluster name. Nodes with a different cluster name are rejected. */
  readonly name: string
  readonly id: NodeId
  /** Secret that all nodes share, at least 32 bytes long. */
  readonly secret: Uint8Array
  /** Previous secret, which is also accepted during a secret rotation. */
  readonly previousSecret?: Uint8Array | undefined
  /** Whether the node waits to be added to an existing cluster, and never forms a cluster. */
  readonly join: boolean
  /**
   * Whether the node automatically adds nodes that request to join. Unless `join` is set, it also
   * determines whether it has to found the cluster. See `discovery.driver.ts`.
   */
  readonly autoJoin?: boolean | undefined
  /** Whether an empty data directory requires `aether cluster init` or `aether cluster join`. */
  readonly needsEnrollment?: boolean | undefined
  /** `host:port` to listen on. */
  readonly listen: string
  /** `host:port` at which other nodes reach this node. */
  readonly address: string
  /** `host:port` of each peer, by node id. */
  readonly peers: ReadonlyMap<NodeId, string>
  /**
   * Failure domain of this node. The replicas of a partition are spread over as many zones as
   * possible. A node without a zone counts as a separate zone.
   */
  readonly zone: string | undefined
  /** Time a member may be down before its replicas are rebuilt. Defaults to 30 minutes. */
  readonly replaceAfterMs?: number | undefined
  readonly tls: NodeCertificates | undefined
  readonly invitations?: InvitationListener | undefined
}

/** Default node id and cluster name for a node without cluster settings. */
const SINGLE_NODE_ID = 'node-1' as NodeId
const DEFAULT_NAME = 'aether'

/** Returns the cluster name and the node id for these settings. */
export function namesOf(peering: Peering | undefined): { cluster: string; self: NodeId } {
  return { cluster: peering?.name ?? DEFAULT_NAME, self: peering?.id ?? SINGLE_NODE_ID }
}

/**
 * Returns how an empty data directory forms or joins a cluster with these settings. `report` logs
 * the peers that discovery is waiting for.
 */
export function foundingOf(peering: Peering | undefined, report: Report = () => {}): Founding {
  if (peering === undefined) return { kind: 'form', founders: new Map([[SINGLE_NODE_ID, '']]) }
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

/** Returns a factory for the transport to the other nodes. */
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

/** Which process of a service holds a key, for a descriptor with `placement = true`. No I/O. */
import type { PlacedProcess, Placement, ServiceStatus, ServiceView } from './feed.js'

/**
 * The processes that hold a key, its owner first: `replicas` of them, or all of its row, which are
 * up to five. During a rebalance those that are to hold it next follow. A number is taken for the
 * key's hash, and is whole and not negative.
 *
 * A single node has no placement (`view.isAlone`): its process holds every key.
 */
export declare function holdersOf(
  placement: Pick<Placement, 'members' | 'rows' | 'target'>,
  key: string | number,
  replicas?: number,
): PlacedProcess[]

/** How to reach a holder with `connectToPeer`; undefined when that process is gone. */
export declare function peerOf(
  view: Pick<ServiceView, 'members'>,
  holder: PlacedProcess,
): Peer | undefined

/** What a running process has reported. */
export type Peer = ServiceStatus & { readonly address: string; readonly boot: string }

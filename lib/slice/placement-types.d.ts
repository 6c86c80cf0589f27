/** Which process of a service holds a key, for a descriptor with `placement = true`. No I/O. */
import type { ServiceStatus } from './feed.js'

/** What a running process has reported. */
export type Peer = ServiceStatus & { readonly address: string; readonly boot: string }

/** Types for finding the process that holds a key, in a service with `placement = true`. */
import type { ServiceStatus } from './feed.js'

/** The status of a running peer process. */
export type Peer = ServiceStatus & { readonly address: string; readonly boot: string }

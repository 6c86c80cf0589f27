import type { Result } from '../../base/result.ts'
import type { TransportTls } from '../wire/index.ts'

/** A node's TLS certificates. Open connections keep the certificates that they started with. */
export type NodeCertificates = TransportTls & {
  /** Reloads the certificate files. Unusable files are rejected and change nothing. */
  reload(): Result<'renewed' | 'unchanged', { readonly reason: string }>
}

/**
 * TLS 1.3 in which both sides authenticate with a key derived from the cluster secret. Each session
 * has an ephemeral key exchange, so recorded traffic stays confidential if the secret leaks later.
 */

/** A hex-encoded key. Its identity is sent unencrypted, and tells the server which key to use. */
export type PreSharedKey = { readonly identity: string; readonly key: string }

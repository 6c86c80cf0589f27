/**
 * TLS 1.3 in which both sides prove a key that they derive from the cluster's secret. Each session
 * has an ephemeral key exchange, so recorded traffic stays closed when the secret leaks later.
 */

/** In hex. The identity travels in the clear, and tells the server which key is meant. */
export type PreSharedKey = { readonly identity: string; readonly key: string }

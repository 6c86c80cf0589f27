/** TLS 1.3 with a pre-shared key, for nodes and services. */
import { constants, hkdfSync } from 'node:crypto'
import { createSecureContext } from 'node:tls'

/** @import { ConnectionOptions, SecureContext, SecureContextOptions } from 'node:tls' */
/** @import { TlsOptions } from 'node:tls' */
/** @import { PreSharedKey } from './pre-shared-key-types.js' */

/** Key size, equal to the digest size of the cipher suite. */
const KEY_BYTES = 32

/** Identity size, enough to distinguish the current key from the previous key. */
const IDENTITY_BYTES = 8

/**
 * TLS parameters. OpenSSL binds the keys of `pskCallback` to SHA-256, so the suite must use it.
 * @type {SecureContextOptions}
 */
const PROTOCOL = { minVersion: 'TLSv1.3', ciphers: 'TLS_AES_128_GCM_SHA256' }

/** @type {SecureContext | undefined} */
let clientContext

/**
 * Derives the key for one purpose. It reveals nothing about the secret or other purposes' keys.
 * @param {Uint8Array} secret
 * @param {string} purpose
 * @returns {PreSharedKey}
 */
export function derivePreSharedKey(secret, purpose) {
  /**
   * @param {string} part
   * @param {number} length
   */
  const derive = (part, length) =>
    Buffer.from(hkdfSync('sha256', secret, '', `aether tls ${part} for ${purpose}`, length))
  return {
    identity: derive('identity', IDENTITY_BYTES).toString('hex'),
    key: derive('key', KEY_BYTES).toString('hex'),
  }
}

/**
 * Returns options for `tls.connect`. The handshake fails if the server presents a certificate.
 * @param {PreSharedKey} key
 * @returns {ConnectionOptions}
 */
export function preSharedClientOptions({ identity, key }) {
  clientContext ??= createSecureContext({ ...PROTOCOL, ca: [] })
  return {
    secureContext: clientContext,
    pskCallback: () => ({ identity, psk: Buffer.from(key, 'hex') }),
    // A server could ignore the key and present a certificate, which does not prove that it knows
    // the secret.
    rejectUnauthorized: true,
    checkServerIdentity: (_host, certificate) => {
      if (certificate?.raw === undefined) return undefined
      return new Error(
        'the peer presented a certificate instead of authenticating with the shared secret',
      )
    },
  }
}

/**
 * Returns options for `tls.createServer`. Do not add a certificate, so that only a client with one
 * of the keys can complete the handshake. `acceptedKeys` is called on each handshake.
 * @param {() => readonly PreSharedKey[]} acceptedKeys
 * @returns {TlsOptions}
 */
export function preSharedServerOptions(acceptedKeys) {
  return {
    ...PROTOCOL,
    // Disable session resumption, since a resumed session would outlive its key.
    secureOptions: constants.SSL_OP_NO_TICKET,
    pskCallback: (_socket, identity) => {
      const found = acceptedKeys().find((accepted) => accepted.identity === identity)
      return found === undefined ? null : Buffer.from(found.key, 'hex')
    },
  }
}

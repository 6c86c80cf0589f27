/** TLS 1.3 with a pre-shared key, for nodes and services. */
import { constants, hkdfSync } from 'node:crypto'
import { createSecureContext } from 'node:tls'

/** @import { ConnectionOptions, SecureContext, SecureContextOptions } from 'node:tls' */
/** @import { TlsOptions } from 'node:tls' */
/** @import { PreSharedKey } from './pre-shared-key-types.js' */

/** As long as the digest of the cipher suite. */
const KEY_BYTES = 32

/** Enough to tell the current key from the previous one. */
const IDENTITY_BYTES = 8

/**
 * OpenSSL binds the keys of `pskCallback` to SHA-256, so the suite must use that.
 * @type {SecureContextOptions}
 */
const PROTOCOL = { minVersion: 'TLSv1.3', ciphers: 'TLS_AES_128_GCM_SHA256' }

/** @type {SecureContext | undefined} */
let clientContext

/**
 * The key of one purpose says nothing about the secret, or about the key of another.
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
 * For `tls.connect`. The handshake fails if the server shows a certificate instead.
 * @param {PreSharedKey} key
 * @returns {ConnectionOptions}
 */
export function preSharedClientOptions({ identity, key }) {
  clientContext ??= createSecureContext({ ...PROTOCOL, ca: [] })
  return {
    secureContext: clientContext,
    pskCallback: () => ({ identity, psk: Buffer.from(key, 'hex') }),
    // A server may ignore the key and show a certificate, which proves nothing of the secret.
    rejectUnauthorized: true,
    checkServerIdentity: (_host, certificate) =>
      certificate?.raw === undefined
        ? undefined
        : new Error(
            'the peer presented a certificate instead of authenticating with the shared secret',
          ),
  }
}

/**
 * For `tls.createServer`, which must get no certificate: then whoever completes the handshake has
 * one of the keys. `acceptedKeys` is asked at each handshake.
 * @param {() => readonly PreSharedKey[]} acceptedKeys
 * @returns {TlsOptions}
 */
export function preSharedServerOptions(acceptedKeys) {
  return {
    ...PROTOCOL,
    // A resumed session would outlive the key that it began with.
    secureOptions: constants.SSL_OP_NO_TICKET,
    pskCallback: (_socket, identity) => {
      const found = acceptedKeys().find((it) => it.identity === identity)
      return found === undefined ? null : Buffer.from(found.key, 'hex')
    },
  }
}

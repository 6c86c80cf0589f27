/**
 * Describes the certificate problem behind a TLS error code, and how to fix it. Returns undefined
 * for other error codes.
 */
export function certificateFault(code: string | undefined): string | undefined {
  if (code === undefined) return undefined
  const message = MESSAGES_BY_CODE[code]
  if (message !== undefined) return message
  return UNTRUSTED_CODES.test(code) ? `${UNTRUSTED_CERTIFICATE} (${code})` : undefined
}

/** Reports whether a TLS error code means that the other side does not have the pre-shared key. */
export function isKeyRefused(code: string | undefined): boolean {
  return /^ERR_SSL_.*ALERT_(HANDSHAKE_FAILURE|DECRYPT_ERROR|ILLEGAL_PARAMETER)/.test(code ?? '')
}

/** Error text for a wrong key usage. A node uses its certificate as both server and client. */
export const WRONG_KEY_USAGE =
  'is not valid for both server and client authentication: issue it with extendedKeyUsage = serverAuth, clientAuth'

const MESSAGES_BY_CODE: Readonly<Record<string, string>> = {
  INVALID_PURPOSE: `its certificate ${WRONG_KEY_USAGE}`,
  CERT_HAS_EXPIRED: 'its certificate has expired: renew it',
  CERT_NOT_YET_VALID: 'its certificate is not valid yet: compare the clocks of both machines',
}

const UNTRUSTED_CERTIFICATE =
  'its certificate is not signed by an authority that this node trusts (see cluster.tls_authority)'

/** OpenSSL's codes for a chain without a trusted authority. */
const UNTRUSTED_CODES = /^(?:UNABLE_TO_|SELF_SIGNED_|DEPTH_ZERO_SELF_SIGNED_|CERT_UNTRUSTED)/

/**
 * What is wrong with a certificate and what to do, by the error code of TLS; undefined for other
 * codes.
 */
export function certificateFault(code: string | undefined): string | undefined {
  if (code === undefined) return undefined
  return FAULTS[code] ?? (UNTRUSTED.test(code) ? `${UNTRUSTED_CERTIFICATE} (${code})` : undefined)
}

/** Whether this error code of TLS means that the other side lacks the pre-shared key. */
export function isKeyRefused(code: string | undefined): boolean {
  return /^ERR_SSL_.*ALERT_(HANDSHAKE_FAILURE|DECRYPT_ERROR|ILLEGAL_PARAMETER)/.test(code ?? '')
}

/** Each node uses its certificate as a server and as a client. */
export const BOTH_PURPOSES =
  'is not valid for both server and client authentication: issue it with extendedKeyUsage = serverAuth, clientAuth'

const FAULTS: Readonly<Record<string, string>> = {
  INVALID_PURPOSE: `its certificate ${BOTH_PURPOSES}`,
  CERT_HAS_EXPIRED: 'its certificate has expired: renew it',
  CERT_NOT_YET_VALID: 'its certificate is not valid yet: compare the clocks of both machines',
}

const UNTRUSTED_CERTIFICATE =
  'its certificate is not signed by an authority that this node trusts (see cluster.tls_authority)'

/** OpenSSL's codes for a chain without a trusted authority. */
const UNTRUSTED = /^(?:UNABLE_TO_|SELF_SIGNED_|DEPTH_ZERO_SELF_SIGNED_|CERT_UNTRUSTED)/

import { X509Certificate } from 'node:crypto'
import { readFile } from 'node:fs/promises'
import { createSecureContext, getCACertificates, type SecureContext } from 'node:tls'

const PEM_CERTIFICATE = /-----BEGIN [A-Z0-9 ]*CERTIFICATE-----[^-]+-----END [A-Z0-9 ]+-----/g

/**
 * Builds a TLS context that trusts a private CA in addition to the default CAs, which include
 * `NODE_EXTRA_CA_CERTS`. `source` is PEM text, or the path of a PEM or DER file. Cache the result,
 * because building it parses more than a hundred certificates.
 */
export async function trustAuthority(source: string): Promise<SecureContext> {
  const content = source.includes('-----BEGIN') ? Buffer.from(source) : await readFile(source)
  return createSecureContext({
    ca: [...getCACertificates('default'), ...parseCertificates(content)],
    // Companies often distribute their intermediate CA instead of the root.
    allowPartialTrustChain: true,
  })
}

function parseCertificates(content: Buffer): string[] {
  // PEM is ASCII, so dropping zero bytes also decodes the UTF-16 that PowerShell writes.
  const blocks = content.toString('latin1').replaceAll('\0', '').match(PEM_CERTIFICATE)
  try {
    return blocks ?? [new X509Certificate(content).toString()]
  } catch (cause) {
    throw new Error('it contains no certificate in PEM or DER format', { cause })
  }
}

/** Reports whether an error code means that no trusted CA signed the server's certificate. */
export function isUnknownAuthority(code: string | undefined): boolean {
  return /SELF_SIGNED_CERT|^UNABLE_TO_(VERIFY_LEAF_SIGNATURE|GET_ISSUER_CERT)/.test(code ?? '')
}

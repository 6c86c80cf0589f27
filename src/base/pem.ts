/**
 * Extracts the certificates from PEM text, dropping keys and comments. Returns undefined if there
 * are none.
 */
export function extractCertificates(pem: string): string | undefined {
  const certificates = pem.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g)
  return certificates === null ? undefined : `${certificates.join('\n')}\n`
}

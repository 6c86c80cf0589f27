/** The certificates of a PEM text, without keys and comments beside them; undefined for none. */
export function certificatesIn(pem: string): string | undefined {
  const certificates = pem.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g)
  return certificates === null ? undefined : `${certificates.join('\n')}\n`
}

import { extractCertificates } from '../../base/pem.ts'
import type { RepositorySettings } from './repository.ts'

/** Returns the settings under their user-facing names, with secrets removed. */
export function shownSettings(
  settings: RepositorySettings[string],
): Readonly<Record<string, unknown>> {
  if (settings.type !== 'proxy') return settings
  const { password, httpProxy, certificateAuthority, metadataAgeMsMax, timeoutMs, ...rest } =
    settings
  return {
    ...rest,
    metadataMaxAgeMinutes: metadataAgeMsMax / 60_000,
    ...(timeoutMs !== undefined && { timeoutSeconds: timeoutMs / 1_000 }),
    ...(httpProxy !== undefined && { httpProxy: httpProxy.replace(/\/\/.*@/, '//') }),
    ...(certificateAuthority !== undefined && shownAuthority(certificateAuthority)),
    ...(password !== undefined && { password: 'stored' }),
  }
}

/** Reduces inline PEM text to its certificates, without any keys. Other values are unchanged. */
function shownAuthority(certificateAuthority: string) {
  if (!certificateAuthority.includes('-----BEGIN')) return { certificateAuthority }
  return { certificateAuthority: 'stored', certificates: extractCertificates(certificateAuthority) }
}

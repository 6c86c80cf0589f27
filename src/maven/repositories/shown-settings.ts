import { certificatesIn } from '../../base/pem.ts'
import type { RepositorySettings } from './repository.ts'

/** Returns the settings as users name them, without secrets. */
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
    ...(certificateAuthority?.includes('-----BEGIN')
      ? { certificateAuthority: 'stored', certificates: certificatesIn(certificateAuthority) }
      : certificateAuthority !== undefined && { certificateAuthority }),
    ...(password !== undefined && { password: 'stored' }),
  }
}

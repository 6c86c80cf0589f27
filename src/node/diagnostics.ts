/** Diagnostics that a node reports to `aether doctor`. */
import { X509Certificate } from 'node:crypto'
import { statSync } from 'node:fs'
import type { NodeDiagnostics } from '../api-types/diagnostics.ts'
import { isInside } from '../backup/files.disk.ts'
import { BackupKey } from '../backup/key.disk.ts'
import { redact } from '../base/redaction.ts'
import { isReadableByOthers } from './config/cluster-section.ts'
import type { Config } from './config/config.ts'
import { openFilesMax } from './http/connection-limit.ts'
import { isLocalOnly } from './local-only.ts'
import { VERSION } from './program-version.ts'

/**
 * Collects the diagnostics. `certificateEndsMs` is the expiry time of the current HTTPS
 * certificate.
 */
export async function diagnosticsOf(
  config: Config,
  certificateEndsMs: number | undefined,
  log: readonly string[],
): Promise<Omit<NodeDiagnostics, 'anonymous'>> {
  const { encryptionKeyFile, previousEncryptionKeyFile, tlsKey, backup, cluster } = config
  const keyFiles = [
    encryptionKeyFile,
    previousEncryptionKeyFile,
    tlsKey,
    backup?.keyFile,
    config.adminTokenFile?.path,
    ...(cluster?.keyFiles ?? []),
  ]
  const isExposed = (file: string) => deviceOf(file) !== undefined && isReadableByOthers(file)
  return {
    version: VERSION,
    runtime: `Node ${process.version} on ${process.platform} ${process.arch}`,
    isLocalOnly: isLocalOnly(config),

    certificateEndsMs,
    clusterCertificateEndsMs: expiryMsOf(cluster?.tls?.certificate),
    openFilesMax: openFilesMax(),
    openKeyFiles: keyFiles.flatMap((file) => (file && isExposed(file) ? file : [])),
    foundsAlone:
      cluster !== undefined &&
      !cluster.needsEnrollment &&
      cluster.peers.size === 1 &&
      !cluster.join,
    backup: await backupDiagnostics(config),
    settings: redactedSettings(config),
    log: redact(log) as string[],
  }
}

/**
 * Returns the settings with secrets redacted. Service strings are all redacted: service authors
 * choose the names, so a name does not reveal whether a value is secret.
 */
function redactedSettings({ given }: Config): NodeDiagnostics['settings'] {
  const entries = Object.entries(given.all())
  return Object.fromEntries(
    entries.map(([name, value]) => [name, redact(value, /^services$/i.test(name), name)]),
  )
}

async function backupDiagnostics({ backup, data }: Config): Promise<NodeDiagnostics['backup']> {
  if (backup === undefined) return undefined
  const { directory, keyFile } = backup
  const key = await BackupKey.read(keyFile).catch(() => undefined)
  return {
    directory,
    isOnDataDisk: deviceOf(directory) === deviceOf(data),
    keyFile,
    keyId: key?.id,
    isKeyInData: await isInside(keyFile, data).catch(() => false),
  }
}

function expiryMsOf(certificate: Uint8Array | string | undefined): number | undefined {
  return certificate === undefined
    ? undefined
    : new X509Certificate(certificate).validToDate.getTime()
}

/**
 * Returns the device id of a path, or undefined if the path does not exist, as with a bucket URL.
 */
function deviceOf(path: string): number | undefined {
  try {
    return statSync(path).dev
  } catch {
    return undefined
  }
}

/** Diagnostics that a node reports to `aether doctor`. */
import { X509Certificate } from 'node:crypto'
import { statSync } from 'node:fs'
import type { NodeDiagnostics } from '../api-types/diagnostics.ts'
import { isInside } from '../backup/files.disk.ts'
import { BackupKey } from '../backup/key.disk.ts'
import { isLoopback } from '../base/loopback.ts'
import { VERSION } from '../base/program-version.disk.ts'
import { redact } from '../base/redaction.ts'
import { isSameName } from '../slice/index.ts'
import { isReadableByOthers } from './config/cluster-section.ts'
import type { Config } from './config/config.ts'
import { openFilesMax } from './http/connection-limit.ts'
import { isLocalOnly } from './local-only.ts'

/**
 * Collects the diagnostics. `certificateEndsMs` is the expiry time of the current HTTPS
 * certificate.
 */
export async function collectDiagnostics(
  config: Config,
  certificateEndsMs: number | undefined,
  log: readonly string[],
): Promise<Omit<NodeDiagnostics, 'anonymous'>> {
  const { encryptionKeyFile, previousEncryptionKeyFile, tlsKey, backup, cluster } = config
  const keyFiles = [
    encryptionKeyFile,
    previousEncryptionKeyFile,
    tlsKey,
    config.acmeEabKeyFile,
    backup?.keyFile,
    config.adminTokenFile?.path,
    ...(cluster?.keyFiles ?? []),
  ]
  const exists = (file: string) => readDeviceId(file) !== undefined
  const isExposed = (file: string) => exists(file) && isReadableByOthers(file)
  return {
    version: VERSION,
    runtime: `Node ${process.version} on ${process.platform} ${process.arch}`,
    isLocalOnly: isLocalOnly(config),
    autoHttps: config.autoHttps
      ? { url: config.publicUrl ?? '', isOwnPortLocal: isLoopback(config.host) }
      : undefined,
    certificateEndsMs,
    clusterCertificateEndsMs: parseExpiryMs(cluster?.tls?.certificate),
    openFilesMax: openFilesMax(),
    openKeyFiles: keyFiles.flatMap((file) => (file && isExposed(file) ? file : [])),
    foundsAlone: wouldStartOwnCluster(config),
    backup: await backupDiagnostics(config),
    settings: redactedSettings(config),
    log: redact(log) as string[],
  }
}

/**
 * Reports whether the node's `[cluster]` section would make it create a new cluster on its own if
 * its data directory were empty.
 */
function wouldStartOwnCluster({ cluster }: Config): boolean {
  if (cluster === undefined || cluster.needsEnrollment || cluster.join) return false
  return cluster.peers.size === 1
}

/**
 * Returns the settings with secrets redacted. Service strings are all redacted: service authors
 * choose the names, so a name does not reveal whether a value is secret. The path of the binding's
 * key may be the key itself by mistake, and the node starts with that.
 */
function redactedSettings({ given }: Config): NodeDiagnostics['settings'] {
  const entries = Object.entries(given.all())
  return Object.fromEntries(
    entries.map(([name, value]) => {
      const hidesAllStrings =
        name.toLowerCase() === 'services' || isSameName(name, 'acme_eab_key_file')
      return [name, redact(value, hidesAllStrings, name)]
    }),
  )
}

async function backupDiagnostics({ backup, data }: Config): Promise<NodeDiagnostics['backup']> {
  if (backup === undefined) return undefined
  const { directory, keyFile } = backup
  const key = await BackupKey.read(keyFile).catch(() => undefined)
  return {
    directory,
    isOnDataDisk: readDeviceId(directory) === readDeviceId(data),
    keyFile,
    keyId: key?.id,
    isKeyInData: await isInside(keyFile, data).catch(() => false),
  }
}

function parseExpiryMs(certificate: Uint8Array | string | undefined): number | undefined {
  return certificate === undefined
    ? undefined
    : new X509Certificate(certificate).validToDate.getTime()
}

/**
 * Returns the device id of a path, or undefined if `stat` fails, as it does for a missing file or a
 * bucket URL.
 */
function readDeviceId(path: string): number | undefined {
  try {
    return statSync(path).dev
  } catch {
    return undefined
  }
}

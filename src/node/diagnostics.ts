/** What a node tells `aether doctor` about itself. */
import { X509Certificate } from 'node:crypto'
import { statSync } from 'node:fs'
import type { NodeDiagnostics } from '../api-types/diagnostics.ts'
import { BackupKey, isInside } from '../backup/key.disk.ts'
import { redact } from '../base/redaction.ts'
import { isOpenToOthers } from './config/cluster-section.ts'
import type { Config } from './config/config.ts'
import { openFilesMax } from './http/connection-limit.ts'
import { VERSION } from './program-version.ts'
import { isForThisMachine } from './stop-delay.ts'

/** `certificateEndsMs` is of the certificate that clients get now. */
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
  return {
    version: VERSION,
    runtime: `Node ${process.version} on ${process.platform} ${process.arch}`,
    isLocalOnly: isForThisMachine(config),

    certificateEndsMs,
    clusterCertificateEndsMs: endOf(cluster?.tls?.certificate),
    openFilesMax: openFilesMax(),
    openKeyFiles: keyFiles.flatMap((file) =>
      file && deviceOf(file) !== undefined && isOpenToOthers(file) ? file : [],
    ),
    foundsAlone:
      cluster !== undefined &&
      !cluster.needsEnrollment &&
      cluster.peers.size === 1 &&
      !cluster.join,
    backup: await backupOf(config),
    settings: settingsOf(config),
    log: redact(log) as string[],
  }
}

/** The authors of services name their own settings, so no name tells which of those are secret. */
function settingsOf({ given }: Config): NodeDiagnostics['settings'] {
  const entries = Object.entries(given.all())
  return Object.fromEntries(
    entries.map(([name, value]) => [name, redact(value, /^services$/i.test(name), name)]),
  )
}

async function backupOf({ backup, data }: Config): Promise<NodeDiagnostics['backup']> {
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

function endOf(certificate: Uint8Array | string | undefined): number | undefined {
  return certificate === undefined
    ? undefined
    : new X509Certificate(certificate).validToDate.getTime()
}

/** Undefined for what is not there, such as the URL of a bucket. */
function deviceOf(path: string): number | undefined {
  try {
    return statSync(path).dev
  } catch {
    return undefined
  }
}

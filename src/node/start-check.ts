/** `aether start --check`: reads the settings and the files that they name, as a start does. */

import { X509Certificate } from 'node:crypto'
import { existsSync, mkdtempSync, realpathSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { createSecureContext } from 'node:tls'
import { pino } from 'pino'
import * as z from 'zod'
import { AetherError } from '../base/fault.ts'
import { errorMessage } from '../base/text.ts'
import { findUnexpanded } from '../base/unexpanded.ts'
import { fingerprintOf } from '../cluster/control/keyring.driver.ts'
import { LEVEL } from '../cluster/index.ts'
import { isS3Url } from '../storage/s3-client/index.ts'
import type { Config } from './config/config.ts'
import { ownUser } from './config/file-owner.ts'
import { dataAccessError, isUnreadable, writeProblem } from './file-access.ts'
import { Certificates } from './http/certificates.ts'
import { objectStorageOf } from './object-storage.ts'
import { VERSION } from './program-version.ts'
import { NodeServices } from './services/node-services.ts'
import { LoadedSlices } from './slices.ts'
import { isForThisMachine } from './stop-delay.ts'

/** What ties a node to its data and its cluster. Secrets and keys are fingerprints. */
export const NodeIdentity = z.object({
  data: z.string(),
  /** Absent without `[cluster]`. */
  id: z.string().optional(),
  secrets: z.array(z.string()),
  encryptionKeys: z.array(z.string()),
  /** The version of the program and its feature level. Absent up to 0.5.0. */
  program: z.object({ version: z.string(), level: z.number() }).optional(),
})

export type NodeIdentity = z.infer<typeof NodeIdentity>

export function identityOf({ data, cluster, encryptionKeys }: Config): NodeIdentity {
  const fingerprints = (...keys: readonly (Uint8Array | undefined)[]) =>
    keys.flatMap((key) => (key === undefined ? [] : fingerprintOf(key)))
  return {
    data: existsSync(data) ? realpathSync(data) : data,
    id: cluster?.id,
    secrets: fingerprints(cluster?.secret, cluster?.previousSecret),
    encryptionKeys: fingerprints(encryptionKeys?.current, encryptionKeys?.previous),
    program: { version: VERSION, level: LEVEL },
  }
}

/**
 * Rejects with the fault at which a start would end. It takes no port and leaves the data directory
 * alone, so the node may be running. `slices` is as in `NodeOptions`.
 */
export async function checkStart(config: Config, slices: string | undefined): Promise<void> {
  const report = () => {}
  const { tlsCertificate, tlsKey } = config
  const denial = dataAccessError(config.data)
  if (denial !== undefined) throw denial
  checkLaterKeys(config)
  if (tlsCertificate !== undefined && tlsKey !== undefined) {
    const certificates = await Certificates.openPair(tlsCertificate, tlsKey, report)
    certificates.close()
  }
  checkClusterTls(config)
  await objectStorageOf(config.storage)
  const data = mkdtempSync(join(tmpdir(), 'aether-check-'))
  try {
    const { bundled } = await LoadedSlices.load(
      { ...config, data },
      pino({ enabled: false }),
      slices,
    )
    const isLocal = isForThisMachine(config)
    const services = await NodeServices.open({ config, isLocal, bundled, report })
    await services.close()
  } finally {
    rmSync(data, { recursive: true, force: true })
  }
}

/** Lists the settings that are valid, but will not have the effect that their author expects. */
export function settingsWarnings({ given }: Config): string[] {
  const unexpanded = findUnexpanded(given.all())
  return [
    ...unexpanded.map(({ path, sentence }) => given.locate(sentence, path, [])),
    ...(given.dataWarning === undefined ? [] : [given.dataWarning]),
  ]
}

/** Lists why scheduled backups would fail. A start does not check it, since a share may hang. */
export function backupWarnings({ backup }: Config): string[] {
  if (backup === undefined) return []
  const written = [
    ...(isS3Url(backup.directory) ? [] : [backup.directory]),
    ...(existsSync(backup.keyFile) ? [] : [dirname(backup.keyFile)]),
  ]
  return written.flatMap((it) => writeProblem(it) ?? []).map((it) => `backups would fail: ${it}`)
}

/** Checks the keys that a node reads only when it needs them. */
function checkLaterKeys({ backup, mirror }: Config): void {
  const keys = { 'backup.key_file': backup?.keyFile, 'mirror.signing_key': mirror.signingKey }
  for (const [setting, path] of Object.entries(keys)) {
    if (path === undefined || !isUnreadable(path)) continue
    const message = `${setting}: ${ownUser()} cannot read ${path}`
    throw new AetherError('settings-refused', message, 'Allow that user to read the file.')
  }
}

/** With an expired certificate a node starts, but no other node admits it. */
function checkClusterTls({ cluster }: Config): void {
  if (cluster?.tls === undefined) return
  const cert = Buffer.from(cluster.tls.certificate)
  try {
    createSecureContext({ cert, key: Buffer.from(cluster.tls.key) })
    const { validToDate } = new X509Certificate(cert)
    if (validToDate.getTime() < Date.now())
      throw new Error(`expired on ${validToDate.toISOString()}`)
  } catch (cause) {
    const fault = `cluster.tls_certificate and cluster.tls_key cannot be used: ${errorMessage(cause)}`
    throw new AetherError('tls-refused', fault, 'Specify a valid certificate and its key.', cause)
  }
}

/**
 * Implements `aether start --check`, which reads the settings and their files as a real start does.
 */

import { X509Certificate } from 'node:crypto'
import { existsSync, mkdtempSync, realpathSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { createSecureContext } from 'node:tls'
import { pino } from 'pino'
import * as z from 'zod'
import { AetherError } from '../base/fault.ts'
import { VERSION } from '../base/program-version.disk.ts'
import { errorMessage } from '../base/text.ts'
import { findUnexpanded } from '../base/unexpanded.ts'
import { fingerprintOf } from '../cluster/control/keyring.driver.ts'
import { LEVEL } from '../cluster/index.ts'
import { isS3Url } from '../storage/s3-client/index.ts'
import { findUnusedAuthority, readBindingKey } from './acme/settings.ts'
import type { Config } from './config/config.ts'
import { describeCurrentUser } from './config/file-owner.ts'
import { dataAccessError, isUnreadable, writeProblem } from './file-access.ts'
import { openNodeCertificates } from './http/certificates.ts'
import { trustsLoopback } from './local-only.ts'
import { checkAddress, checkData, checkHttpsAddress } from './machine-check.ts'
import { openObjectStorage } from './object-storage.ts'
import { NodeServices } from './services/node-services.ts'
import { findPortConflict } from './services/port-conflict.ts'
import { LoadedSlices, linkLastVersions } from './slices.ts'
import { checkUpgrade, type UpgradeCheck } from './upgrade-check.ts'
import { upgradeSteps } from './upgrade-steps.ts'

export const NEEDS_BUNDLED =
  'only the bundled version of the repository accepts these settings. If another version is pinned, ' +
  'the node will not start: see aether infra list'

const STAYS_CLOSED =
  'require_tokens = false has no effect, because host, hosts, public_url or the router lets other machines reach this node'

/**
 * The settings that tie a node to its data and its cluster. Secrets and keys appear as
 * fingerprints.
 */
export const NodeIdentity = z.object({
  data: z.string(),
  /** The node id. Absent without `[cluster]`. */
  id: z.string().optional(),
  secrets: z.array(z.string()),
  encryptionKeys: z.array(z.string()),
  /** The program's version and feature level. Absent if it is too old to say. */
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
 * Rejects if the settings, or the files that they name, would stop a real start or make the node
 * fail later. Returns warnings, and the upgrade steps that apply. It does not modify the data
 * directory, and the node may be running. `slices` is a directory of jars to use instead of the
 * bundled jars.
 */
export async function checkStart(
  config: Config,
  slices: string | undefined,
): Promise<{ readonly warnings: string[] } & UpgradeCheck> {
  const report = () => {}
  const accessError = dataAccessError(config.data)
  if (accessError !== undefined) throw accessError
  checkLazilyReadKeys(config)
  checkGeneratedFiles(config)
  checkBindingKey(config)
  const certificates = await openNodeCertificates(config, report)
  certificates?.close()
  checkClusterTls(config)
  await openObjectStorage(config.storage)
  const data = mkdtempSync(join(tmpdir(), 'aether-check-'))
  try {
    linkLastVersions(config.data, data)
    const loaded = await LoadedSlices.load({ ...config, data }, pino({ enabled: false }), slices)
    const { bundled } = loaded
    const isLocal = trustsLoopback(config)
    const services = await NodeServices.open({ config, isLocal, bundled, report })
    await services.close()
    const stored = await checkData(config, data)
    const warnings = [
      ...(loaded.needsBundled ? [NEEDS_BUNDLED] : []),
      ...stored.warnings,
      ...(await checkAddress(config)),
      ...(await checkHttpsAddress(config)),
    ]
    const { steps, refusal } = await checkUpgrade(config.data, stored.control, bundled)
    steps.push(...upgradeSteps(config, stored.control, bundled))
    return { warnings, steps, refusal }
  } finally {
    rmSync(data, { recursive: true, force: true })
  }
}

/** Returns warnings for settings that are valid, but will not have the intended effect. */
export function settingsWarnings(config: Config): string[] {
  const { given, autoHttps } = config
  // With `auto_https`, the conflict is an error.
  const conflict = autoHttps ? undefined : findPortConflict(config)
  const unexpanded = findUnexpanded(given.all())
  return [
    ...unexpanded.map(({ path, sentence }) => given.locate(sentence, path)),
    ...[given.dataWarning, conflict, findUnusedAuthority(config)].flatMap((it) => it ?? []),
    ...(config.requireTokens || trustsLoopback(config) ? [] : [STAYS_CLOSED]),
  ]
}

/**
 * Returns reasons why scheduled backups would fail. A real start skips this check, since a network
 * share may hang.
 */
export function backupWarnings({ backup }: Config): string[] {
  if (backup === undefined) return []
  const directories = [
    ...(isS3Url(backup.directory) ? [] : [backup.directory]),
    ...(existsSync(backup.keyFile) ? [] : [dirname(backup.keyFile)]),
  ]
  return directories
    .flatMap((directory) => writeProblem(directory) ?? [])
    .map((problem) => `backups would fail: ${problem}`)
}

/** Throws if the package's node could not create its key or token at the first start. */
function checkGeneratedFiles({ packageDefaults }: Config): void {
  for (const path of Object.values(packageDefaults?.missingFiles ?? {})) {
    const problem = writeProblem(dirname(path))
    if (problem === undefined) continue
    throw new AetherError('settings-refused', `the node could not create ${path}`, problem)
  }
}

/** Throws if access to a key file is denied. A running node opens these files only on first use. */
function checkLazilyReadKeys({ backup, mirror }: Config): void {
  const keys = { 'backup.key_file': backup?.keyFile, 'mirror.signing_key': mirror.signingKey }
  for (const [setting, path] of Object.entries(keys)) {
    if (path === undefined || !isUnreadable(path)) continue
    const message = `${setting}: ${describeCurrentUser()} cannot read ${path}`
    throw new AetherError('settings-refused', message, 'Allow that user to read the file.')
  }
}

/** Throws if the key of the external account binding is unusable. Only an order reads it. */
function checkBindingKey({ acmeEabKeyFile, given }: Config): void {
  const key = acmeEabKeyFile === undefined ? undefined : readBindingKey(acmeEabKeyFile)
  if (key === undefined || key.ok) return
  throw new AetherError('settings-refused', given.locate(key.error, ['acme_eab_key_file']), '')
}

/**
 * Validates the cluster certificate. A node starts with an expired certificate, but other nodes
 * reject it.
 */
function checkClusterTls({ cluster }: Config): void {
  if (cluster?.tls === undefined) return
  const cert = Buffer.from(cluster.tls.certificate)
  try {
    createSecureContext({ cert, key: Buffer.from(cluster.tls.key) })
    const { validToDate } = new X509Certificate(cert)
    if (validToDate.getTime() < Date.now()) {
      throw new Error(`expired on ${validToDate.toISOString()}`)
    }
  } catch (cause) {
    const problem = `cluster.tls_certificate and cluster.tls_key cannot be used: ${errorMessage(cause)}`
    throw new AetherError('tls-refused', problem, 'Specify a valid certificate and its key.', cause)
  }
}

/**
 * Enables encryption at rest and rotates its key. Both take the same steps:
 *
 * 1. Every node reports its key id in its vitals.
 * 2. When all members are up and report the same key, one member proposes `encrypt` commands with
 *    the stored values encrypted under that key. All nodes apply the same bytes, so their snapshots
 *    stay identical.
 * 3. When all values are encrypted with the key, every node takes a snapshot and drops its log up
 *    to that point.
 */
import type { NodeId } from '../../base/ids.ts'
import type { Job, JobResult, Jobs } from '../../base/jobs.ts'
import type { OutcomeUnknown, Unavailable } from '../../base/port.ts'
import type { Result } from '../../base/result.ts'
import { type Encryption, outdatedValues } from '../control/index.ts'
import { fingerprintOf, type Keyring } from '../control/keyring.driver.ts'
import { ENCRYPTION_FORMAT } from '../feature.ts'
import type { ClusterMember } from '../membership/member.driver.ts'
import type { Report } from '../report.ts'
import type { Vitals } from '../wire/index.ts'
import type { NodeCertificates } from './certificates.ts'
import { type KeyStatus, keyStatus } from './key-status.ts'

export type NodeKeysOptions = {
  readonly self: NodeId
  readonly member: Pick<ClusterMember, 'consensus' | 'roles' | 'unavailableReason'>
  readonly keyring: Keyring
  /** The cluster's secrets; undefined on a single node. */
  readonly secrets:
    | {
        readonly secret: Uint8Array
        readonly previousSecret?: Uint8Array | undefined
        readonly tls?: NodeCertificates | undefined
      }
    | undefined
  readonly jobs: Jobs
  readonly report: Report
}

/** Interval of the encryption job. It can be short: an idle run only compares a few strings. */
const ENCRYPTION_INTERVAL_MS = 500

/** Same reload interval as for the client-facing certificates, which are often the same files. */
const RELOAD_INTERVAL_MS = 5_000

/**
 * Size in UTF-16 units at which a command takes no further values. Far below the log's record
 * limit.
 */
const COMMAND_UNITS_MAX = 512 * 1_024

/** Allowance for the size of each value in a command, beyond its key and stored text. */
const VALUE_OVERHEAD_UNITS = 100

/** This node's keys and certificates, and the jobs that re-encrypt and reload them. */
export class NodeKeys {
  readonly #options: NodeKeysOptions
  readonly #encryptionJob: Job
  readonly #reloadJob: Job
  readonly #secretId: string | undefined
  /** Encryption state for which this node's disk was last verified to hold no older values. */
  #purgedEncryption: Encryption | undefined

  constructor(options: NodeKeysOptions) {
    this.#options = options
    this.#secretId = options.secrets && fingerprintOf(options.secrets.secret)
    this.#encryptionJob = options.jobs.add({
      name: 'encryption',
      intervalMs: ENCRYPTION_INTERVAL_MS,
      run: () => this.#runEncryption(),
      failure: 'the stored secrets could not be encrypted; will retry',
    })
    this.#reloadJob = options.jobs.add({
      name: 'cluster-certificates',
      intervalMs: RELOAD_INTERVAL_MS,
      run: async () => this.#reloadCertificates(),
      failure:
        'the new certificate files in [cluster] are unusable; still using the previous certificates',
      backOff: 'none',
    })
  }

  start(): void {
    if (this.#options.keyring.currentId !== undefined) this.#encryptionJob.start(0)
    if (this.#options.secrets?.tls !== undefined) this.#reloadJob.start()
  }

  async close(): Promise<void> {
    await Promise.all([this.#encryptionJob.close(), this.#reloadJob.close()])
  }

  vitals(): Vitals['keys'] {
    const { keyring, secrets, member } = this.#options
    const { encryption } = member.consensus.machine
    return {
      encryptionKey: keyring.currentId,
      hasPreviousEncryptionKey: keyring.hasPrevious,
      keyOnDisk: encryption === this.#purgedEncryption ? encryption?.keyId : undefined,
      secret: this.#secretId,
      hasPreviousSecret: secrets?.previousSecret !== undefined,
    }
  }

  status(): KeyStatus {
    const { roles, consensus } = this.#options.member
    return keyStatus(roles.liveness.health(), consensus.machine.encryption?.keyId)
  }

  async #runEncryption(): Promise<Result<unknown, Unavailable | OutcomeUnknown> | undefined> {
    this.#purgeLog()
    const keyId = this.#keyToEncryptWith()
    if (keyId === undefined) return undefined
    const values = this.#encryptNextBatch(keyId)
    // Run again immediately, because more values may remain.
    this.#encryptionJob.wake()
    return this.#options.member.consensus.control.execute({
      kind: 'encrypt',
      format: ENCRYPTION_FORMAT,
      keyId,
      values,
    })
  }

  /** Encrypts the next outdated values with the key `keyId`, until they fill one command. */
  #encryptNextBatch(keyId: string) {
    const { member, keyring } = this.#options
    const { consensus } = member
    const values = []
    let units = 0
    for (const { key, revision, value } of outdatedValues(consensus.machine.state, keyId)) {
      values.push({
        key,
        revision,
        value: keyring.encrypt(keyId, key, keyring.decrypt(key, value)),
      })
      units += key.length + value.length + VALUE_OVERHEAD_UNITS
      if (units >= COMMAND_UNITS_MAX) break
    }
    return values
  }

  #reloadCertificates(): JobResult {
    const reloaded = this.#options.secrets?.tls?.reload()
    if (reloaded?.ok && reloaded.value === 'renewed') {
      this.#options.report('info', 'reloaded the certificate files in [cluster]', {})
    }
    return reloaded
  }

  /**
   * Returns the id of the key to encrypt with, or undefined if there is nothing to do or another
   * node is responsible.
   */
  #keyToEncryptWith(): string | undefined {
    const { self, member } = this.#options
    const { consensus, roles } = member
    const { nextKeyId, waitingFor } = this.status().encryption
    const { encryption } = consensus.machine
    const unfinishedKeyId = encryption?.completeSlot === undefined ? encryption?.keyId : undefined
    const agreedKeyId = waitingFor.length === 0 ? nextKeyId : undefined
    const keyId = unfinishedKeyId ?? agreedKeyId
    if (keyId === undefined || !consensus.control.hasReachedFloor) return undefined
    const responsibleMember = roles.liveness.health().find(({ state }) => state === 'up')
    if (responsibleMember?.id !== self) return undefined
    return member.unavailableReason() === undefined ? keyId : undefined
  }

  /** Drops the consensus log up to the slot in which encryption was completed. */
  #purgeLog(): void {
    const { member, report } = this.#options
    const { consensus } = member
    const { encryption } = consensus.machine
    if (encryption?.completeSlot === undefined) return
    const wasPurged = this.#purgedEncryption === encryption
    // Checked on every run, because a decision may be written to the log after it was applied.
    const isPurged = consensus.purge(encryption.completeSlot)
    this.#purgedEncryption = isPurged ? encryption : undefined
    if (isPurged && !wasPurged) {
      report('info', 'the secrets on the disk of this node are encrypted', {
        key: encryption.keyId,
      })
    }
  }
}

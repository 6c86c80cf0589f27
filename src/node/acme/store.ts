import { setTimeout as sleep } from 'node:timers/promises'
import { ControlFollower } from '../../base/control-follower.ts'
import type { RequestId } from '../../base/ids.ts'
import type { ControlEntry, ControlOperation, Revision } from '../../base/port.ts'
import type { Cluster } from '../../cluster/cluster.driver.ts'
import type { Certificate } from '../../slice/service/index.ts'
import { newKey } from './keys.ts'
import { accountKeyOf, accountUrlKeyOf, HOSTS, type HostRecord } from './records.ts'

export type StoreOptions = {
  readonly control: Cluster['control']
  readonly newRequestId: () => RequestId
  readonly waitUntilAvailable: () => Promise<void>
  readonly onChange: () => void
}

/** This node's copy of the hosts' records. Its writes wait while the cluster has no quorum. */
export class AcmeStore {
  readonly records = new Map<string, HostRecord>()
  /** The certificates for the router. The array is replaced only when one of them changes. */
  certificates: readonly Certificate[] = []
  /** The responses to open HTTP-01 challenges, by token. */
  challenges: Readonly<Record<string, string>> = {}
  /** The tokens of open TLS-ALPN-01 challenges. */
  tlsChallenges: readonly string[] = []
  readonly #revisions = new Map<string, Revision>()
  readonly #options: StoreOptions
  readonly #follower: ControlFollower

  constructor(options: StoreOptions) {
    const { control, waitUntilAvailable } = options
    this.#options = options
    this.#follower = new ControlFollower({ control, waitUntilAvailable, sleep })
  }

  /** Resolves when the records are loaded. */
  open(): Promise<void> {
    return this.#follower.follow(HOSTS, async (change) => {
      if (change !== undefined) return this.#reload([change.key.slice(HOSTS.length)])
      const listed = await this.#follower.requestWithRetry((control) => control.list(HOSTS))
      const hosts = listed?.ok ? listed.value.map(({ key }) => key.slice(HOSTS.length)) : []
      this.#reload([...this.records.keys(), ...hosts])
    })
  }

  close(): void {
    this.#follower.close()
  }

  revisionOf(host: string): Revision | 'absent' {
    return this.#revisions.get(host) ?? 'absent'
  }

  /**
   * Replaces or deletes a host's record, and returns its new revision. Returns undefined if it has
   * changed since `revision`, or if the store is closed.
   */
  async write(
    host: string,
    record: HostRecord | undefined,
    revision = this.revisionOf(host),
  ): Promise<Revision | undefined> {
    const key = HOSTS + host
    const operation: ControlOperation = record
      ? { kind: 'put', key, value: JSON.stringify(record) }
      : { kind: 'delete', key }
    const written = await this.#writeIf(operation, revision)
    this.#reload([host])
    return written
  }

  /** Returns the cluster's private key for an authority, which the first call creates. */
  async accountKey(directory: string): Promise<string | undefined> {
    const { applied } = this.#options.control
    const key = accountKeyOf(directory)
    if (applied.get(key) === undefined) {
      await this.#writeIf({ kind: 'put', key, value: newKey() }, 'absent')
    }
    return applied.get(key)?.value
  }

  accountUrl(directory: string, privateKey: string): string | undefined {
    return this.#options.control.applied.get(accountUrlKeyOf(directory, privateKey))?.value
  }

  async keepAccountUrl(directory: string, privateKey: string, url: string): Promise<void> {
    const key = accountUrlKeyOf(directory, privateKey)
    const kept = this.#options.control.applied.get(key)
    if (kept?.value === url) return
    await this.#writeIf({ kind: 'put', key, value: url }, kept?.revision ?? 'absent')
  }

  async #writeIf(operation: ControlOperation, revision: Revision | 'absent') {
    const requestId = this.#options.newRequestId()
    const preconditions = [{ key: operation.key, revision }]
    const written = await this.#follower.requestWithRetry((control) =>
      control.write([operation], { preconditions, requestId }),
    )
    return written?.ok ? written.value : undefined
  }

  #reload(hosts: readonly string[]): void {
    const chainOf = (host: string) => this.records.get(host)?.certificate?.chain
    const chains = hosts.map(chainOf)
    for (const host of hosts) this.#set(host, this.#options.control.applied.get(HOSTS + host))
    if (hosts.some((host, index) => chainOf(host) !== chains[index])) {
      // Sort them, so that all routers have the same default certificate.
      this.certificates = [...this.records.keys()].sort().flatMap((it) => this.#certificateOf(it))
    }
    const open = [...this.records.values()].flatMap((it) => it.progress?.order?.challenge ?? [])
    const plain = open.filter(({ certificate }) => certificate === undefined)
    this.challenges = Object.fromEntries(plain.map(({ token, response }) => [token, response]))
    this.tlsChallenges = open.flatMap(({ token, certificate }) => (certificate ? token : []))
    this.#options.onChange()
  }

  #set(host: string, entry: ControlEntry | undefined): void {
    if (entry === undefined) {
      this.records.delete(host)
      this.#revisions.delete(host)
    } else {
      this.records.set(host, JSON.parse(entry.value) as HostRecord)
      this.#revisions.set(host, entry.revision)
    }
  }

  #certificateOf(host: string): Certificate[] {
    const certificate = this.records.get(host)?.certificate
    if (certificate === undefined) return []
    const { chain, key, untilMs } = certificate
    return [{ names: [host], kind: 'ec', untilMs, chain, key }]
  }
}

/**
 * The member's side of joining: creates invitations, serves invited machines and adds their nodes.
 */

import { randomBytes } from 'node:crypto'
import type { Duplex } from 'node:stream'
import { utf8 } from '../../base/bytes.ts'
import { hmacSha256 } from '../../base/hash.ts'
import type { NodeId, RequestId } from '../../base/ids.ts'
import type { Job } from '../../base/jobs.ts'
import type { OutcomeUnknown, Unavailable } from '../../base/port.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { CONTENDED, retryOnConflict } from '../../base/retry-on-conflict.ts'
import { shellWord } from '../../base/shell-word.ts'
import { errorMessage } from '../../base/text.ts'
import type { Cluster } from '../../cluster/cluster.driver.ts'
import { fingerprintOf } from '../../cluster/control/keyring.driver.ts'
import type { Report } from '../../cluster/index.ts'
import { type InvitationListener, parseAddress } from '../../cluster/wire/index.ts'
import { DIRECTORIES, decodeDirectories } from '../../platform/index.ts'
import type { ClusterConfig } from '../config/cluster-section.ts'
import type { Config } from '../config/config.ts'
import { settingDigestsOf, sharedSettingsOf } from '../config/shared-settings.ts'
import { formatInvitation, INVITATION_BYTES } from './invitation.ts'
import {
  INVITATION_LIFETIME_MS,
  INVITATIONS_KEY,
  INVITE_AGAIN,
  type InvitationList,
  parseInvitationList,
  redeem,
  withInvitation,
} from './invitation-list.ts'
import {
  Conversation,
  type JoinRefusal,
  JoinRequest,
  type JoinResponse,
  type Keys,
  type Offer,
  ProbeRequest,
} from './messages.ts'
import { probe } from './ports.ts'

export type InvitationsOptions = {
  readonly config: Config
  readonly version: string
  readonly newRequestId: () => RequestId
  readonly report: Report
}

/**
 * Dependencies that exist only after the cluster has opened. They cannot be constructor options,
 * because opening the cluster requires the `Invitations` object.
 */
type ClusterParts = {
  readonly cluster: Cluster
  readonly audit: { record(entry: { by: string; action: string; subject: string }): Promise<void> }
}

export type InviteRefusal =
  { readonly kind: 'single-node' | 'own-certificates' } | Unavailable | OutcomeUnknown

/** Poll interval for adding invited nodes that have started. An idle run reads one key. */
const ADD_INTERVAL_MS = 1_000

/** Limit on the directories in an offer, which keeps it far below a conversation's size limit. */
const OFFERED_DIRECTORIES_MAX = 500

export class Invitations implements InvitationListener {
  readonly #options: InvitationsOptions
  readonly #guests = new Set<Duplex>()
  #running: ClusterParts | undefined
  #job: Job | undefined

  constructor(options: InvitationsOptions) {
    this.#options = options
  }

  start(running: ClusterParts): void {
    if (this.#options.config.cluster === undefined) return
    this.#running = running
    this.#job = running.cluster.jobs.start({
      name: 'invited-nodes',
      intervalMs: ADD_INTERVAL_MS,
      run: () => this.#addExpected(running),
      failure: 'an invited node could not be added; will retry',
      backOff: 'none',
    })
  }

  async close(): Promise<void> {
    this.#running = undefined
    for (const guest of this.#guests) guest.destroy()
    await this.#job?.close()
  }

  async invite(): Promise<Result<{ invitation: string; expiresMs: number }, InviteRefusal>> {
    const { cluster } = this.#running ?? {}
    const peering = this.#options.config.cluster
    const address = parseAddress(peering?.address ?? '')
    if (!cluster || !peering || !address) return err({ kind: 'single-node' })
    if (peering.tls !== undefined) return err({ kind: 'own-certificates' })
    const seed = randomBytes(INVITATION_BYTES).toString('hex')
    const expiresMs = Date.now() + INVITATION_LIFETIME_MS
    const written = await this.#update<never>(cluster, (list) =>
      ok(withInvitation(list, seed, expiresMs)),
    )
    if (!written.ok) return written
    const secret = this.#deriveSecret(seed, peering)
    return ok({ invitation: formatInvitation({ address, secret }), expiresMs })
  }

  open(): readonly Uint8Array[] {
    return this.#openInvitations().map(({ secret }) => secret)
  }

  serve(socket: Duplex, invitation: Uint8Array): void {
    const conversation = new Conversation(socket)
    this.#guests.add(socket)
    socket.on('close', () => this.#guests.delete(socket))
    this.#serveGuest(conversation, invitation)
      .catch((cause) =>
        this.#options.report('warn', SERVE_FAILED_MESSAGE, { reason: errorMessage(cause) }),
      )
      .finally(() => conversation.end())
  }

  #openInvitations(): { readonly seed: string; readonly secret: Uint8Array }[] {
    const peering = this.#options.config.cluster
    if (this.#running === undefined || peering === undefined) return []
    const { open } = appliedList(this.#running.cluster)
    return open.map(({ seed }) => ({ seed, secret: this.#deriveSecret(seed, peering) }))
  }

  /**
   * Derives an invitation's secret from both keys that the invitation gives access to. Otherwise
   * the holder of one key could forge an invitation to obtain the other.
   */
  #deriveSecret(seed: string, { secret }: ClusterConfig): Uint8Array {
    const encryptionKey = this.#options.config.encryptionKeys?.current ?? new Uint8Array(0)
    const mac = hmacSha256(secret, utf8(`invitation ${seed}`), encryptionKey)
    return mac.subarray(0, INVITATION_BYTES)
  }

  async #serveGuest(conversation: Conversation, invitation: Uint8Array): Promise<void> {
    const running = this.#running
    const open = this.#openInvitations()
    const seed = open.find(({ secret }) => Buffer.compare(secret, invitation) === 0)?.seed
    if (running === undefined || seed === undefined) return
    conversation.send(this.#createOffer(running.cluster))
    const probeRequest = await conversation.receive(ProbeRequest)
    if (probeRequest === undefined) return
    const { addresses, word } = probeRequest
    const probes = addresses.map(async (address) => [address, await probe(address, word)])
    conversation.send({ failures: Object.fromEntries(await Promise.all(probes)) })
    const request = await conversation.receive(JoinRequest)
    if (request === undefined) return
    conversation.send(await this.#handleJoinRequest(running, seed, request))
  }

  #createOffer(cluster: Cluster): Offer {
    const { config, version } = this.#options
    const { cluster: clusterName, self, members } = cluster.members.status()
    const isConnected = (id: string) =>
      members.some((member) => member.id === id && member.isConnected)
    return {
      cluster: clusterName,
      self,
      version,
      clockMs: Date.now(),
      members: members.map(({ id, address, state }) => ({
        id,
        // If this node was standalone until this start, its address may not be committed yet.
        address: id === self ? (config.cluster?.address ?? address) : address,
        isUp: state === 'up',
      })),
      hosts: config.hosts,
      proxy: { publicUrl: config.publicUrl, trustedProxies: [...config.trustedProxies] },
      settings: Object.keys(config.given.all()),
      encryptionKeyId: config.encryptionKeys && fingerprintOf(config.encryptionKeys.current),
      dataDirectories: decodeDirectories(cluster.control.applied.list(DIRECTORIES))
        .filter(({ node }) => !isConnected(node))
        .slice(0, OFFERED_DIRECTORIES_MAX)
        .map(({ id, node }) => ({ id, node })),
    }
  }

  async #handleJoinRequest(
    running: ClusterParts,
    seed: string,
    request: JoinRequest,
  ): Promise<JoinResponse> {
    const { cluster, audit } = running
    const { config } = this.#options
    const replaced = await this.#removePredecessor(running, seed, request)
    if (!replaced.ok) return { refusal: replaced.error }
    const written = await this.#update(cluster, (list) =>
      redeem(list, seed, request, cluster.members.status().members),
    )
    if (!written.ok) {
      if ('next' in written.error) return { refusal: written.error }
      const message = `the cluster cannot add a node right now: ${written.error.reason}`
      const next = `Try again when aether cluster status shows a quorum. ${INVITE_AGAIN}`
      return { refusal: { message, next } }
    }
    // `redeem` appends the guest, with the name that it assigned.
    const id = written.value.expected.at(-1)?.id ?? ''
    const subject = `keys to the invited node ${id} at ${request.address}`
    await audit.record({ by: 'aether', action: 'give', subject })
    const shared = { values: sharedSettingsOf(config), digests: settingDigestsOf(config) }
    return { id, keys: keysOf(config), shared, isReplacement: replaced.value }
  }

  /**
   * Removes the disconnected member that has the guest's name and address, unless that would lose
   * data. Resolves with whether a member was removed.
   */
  async #removePredecessor(
    { cluster, audit }: ClusterParts,
    seed: string,
    { id, address }: JoinRequest,
  ): Promise<Result<boolean, JoinRefusal>> {
    const member = cluster.members.status().members.find((it) => it.id === id)
    const isInvited = this.#openInvitations().some((it) => it.seed === seed)
    if (!isInvited || member?.address !== address || member.isConnected) return ok(false)
    const removed = await cluster.members.remove(member.id)
    if (!removed.ok) {
      const message = `the member ${id} cannot be replaced right now (${removed.error.kind})`
      const next =
        `To see why, run: aether cluster remove ${shellWord(member.id)}. ` +
        'The invitation is still valid.'
      return err({ message, next })
    }
    await audit.record({ by: 'aether', action: 'remove', subject: `node ${id}` })
    return ok(true)
  }

  /**
   * Adds an invited node that is waiting. Runs on every member, since the new node may reach only
   * some of them. Only one of the concurrent additions takes effect.
   */
  async #addExpected({ cluster, audit }: ClusterParts) {
    const { expected } = appliedList(cluster)
    if (expected.length === 0 || cluster.unavailableReason() !== undefined) return undefined
    const { members, waiting, partitions } = cluster.members.status()
    const isMember = (node: { id: string }) => members.some(({ id }) => id === node.id)
    if (expected.some(isMember)) {
      return this.#update<never>(cluster, (list) =>
        ok({ ...list, expected: list.expected.filter((node) => !isMember(node)) }),
      )
    }
    const isExpected = (node: { id: string }) => expected.some(({ id }) => id === node.id)
    const id = waiting.find(isExpected)?.id
    // Wait for the first partition table, which assigns the partitions to the voters at that time.
    if (id === undefined || partitions === undefined) return undefined
    const added = await cluster.members.add(id as NodeId)
    if (!added.ok) {
      // Only an outage fails the job. Other errors come from concurrent changes, such as another
      // member adding the node first.
      const isOutage = added.error.kind === 'unavailable' || added.error.kind === 'outcome-unknown'
      return isOutage ? err(added.error) : undefined
    }
    this.#options.report('info', 'an invited node joined the cluster', { member: id })
    await audit.record({ by: 'aether', action: 'add', subject: `node ${id}` })
    return undefined
  }

  #update<Refusal>(
    { control }: Cluster,
    change: (list: InvitationList) => Result<InvitationList, Refusal>,
  ): Promise<Result<InvitationList, Refusal | Unavailable | OutcomeUnknown>> {
    const key = INVITATIONS_KEY
    return retryOnConflict(CONTENDED, async () => {
      const stored = await control.get(key)
      if (!stored.ok) return stored
      const next = change(parseInvitationList(stored.value?.value, Date.now()))
      if (!next.ok) return next
      const written = await control.write(
        [{ kind: 'put', key, value: JSON.stringify(next.value) }],
        {
          preconditions: [{ key, revision: stored.value?.revision ?? 'absent' }],
          requestId: this.#options.newRequestId(),
        },
      )
      if (written.ok) return next
      return written.error.kind === 'conflict' ? 'conflict' : err(written.error)
    })
  }
}

const SERVE_FAILED_MESSAGE = 'could not respond to a node that is joining by invitation'

function appliedList({ control }: Cluster): InvitationList {
  return parseInvitationList(control.applied.get(INVITATIONS_KEY)?.value, Date.now())
}

function keysOf({ cluster, encryptionKeys }: Config): Keys {
  const text = (key: Uint8Array | undefined) => key && Buffer.from(key).toString('latin1')
  return {
    secret: text(cluster?.secret) ?? '',
    previousSecret: text(cluster?.previousSecret),
    encryptionKey: text(encryptionKeys?.current),
    previousEncryptionKey: text(encryptionKeys?.previous),
  }
}

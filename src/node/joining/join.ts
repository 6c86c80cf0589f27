/**
 * Implements `aether cluster join`: the invited machine's side of the protocol in `messages.ts`.
 */

import { randomUUID } from 'node:crypto'
import type { Server } from 'node:net'
import { hostname } from 'node:os'
import type { TLSSocket } from 'node:tls'
import type * as z from 'zod'
import { nodeRemovalWarning } from '../../api-types/data-directories.ts'
import { CLOCK_OFFSET_MAX_MS } from '../../base/deletion-clock.ts'
import { AetherError } from '../../base/fault.ts'
import type { NodeId } from '../../base/ids.ts'
import { isLoopback } from '../../base/loopback.ts'
import { errorMessage, snakeCase } from '../../base/text.ts'
import { fingerprintOf } from '../../cluster/control/keyring.driver.ts'
import {
  type Address,
  formatAddress,
  isKeyRefused,
  parseAddress,
} from '../../cluster/wire/index.ts'
import { dialInvited } from '../../cluster/wire/secret-tls.tcp.ts'
import type { Config } from '../config/config.ts'
import { chooseListenAddress, defaultClusterPort, parseAdvertised } from './addresses.ts'
import { settingsToCopy, settingWarnings } from './copied-settings.ts'
import { holdsData, isHostName, type SetUp, type SetUpOptions } from './init.ts'
import { type Invitation, parseInvitation } from './invitation.ts'
import { INVITE_AGAIN } from './invitation-list.ts'
import { Conversation, JoinResponse, Offer, ProbeResult } from './messages.ts'
import { clusterPortError, listenForProbes, probe } from './ports.ts'
import { setDataAside } from './set-aside.ts'
import { SettingsFile } from './settings-file.ts'

export type JoinOptions = SetUpOptions & {
  readonly invitation: string
  readonly version: string
  /**
   * Returns the ports on which other nodes reach this node's services, with each service's name.
   */
  readonly servicePorts: (config: Config) => Promise<ReadonlyMap<number, string>>
  /**
   * Stops the standalone node that uses the data directory. Present only if that node has stored
   * nothing, so that its data can be moved aside.
   */
  readonly stopUnusedNode?: (() => Promise<void>) | undefined
}

export type Joined = SetUp & {
  /** Name of the member that accepted the invitation. */
  readonly inviter: string
  /** Whether the inviter was the only member. */
  readonly isSecond: boolean
  /** Whether this node replaced a member with the same name and address. */
  readonly isReplacement: boolean
  /** Directory to which an unused node's data was moved. */
  readonly previousData?: string | undefined
  readonly copiedSettings: readonly string[]
  /** Names of the inviter's settings that this node does not have. */
  readonly missingSettings: readonly string[]
}

/** Connect timeout, long enough for several TCP retries and a handshake with a busy node. */
const CONNECT_TIMEOUT_MS = 10_000

/** Settings that differ between nodes, or that `SettingsFile` writes. */
const OWN_SETTINGS =
  /^(data|hosts?|port|public_url|trusted_proxies|cluster|require_tokens|admin_token_file|(previous_|default_)?encryption_key.*)$/

/**
 * Joins the cluster. Rejects with an AetherError or a system error. If a check fails, the
 * invitation stays valid.
 */
export async function joinCluster(options: JoinOptions): Promise<Joined> {
  const invitation = parseInvitation(options.invitation)
  if (invitation === undefined) {
    const next = 'Copy the whole line that aether cluster invite prints on a member.'
    throw new AetherError('settings-refused', 'the invitation is invalid or incomplete', next)
  }
  const file = new SettingsFile(options)
  const { config } = file
  const { stopUnusedNode } = options
  if (holdsData(config) && stopUnusedNode === undefined) {
    throw joinError(
      `${config.data} holds the data of a node, but joining requires an empty data directory`,
      `To join, stop the node and move ${config.data} elsewhere. To create a new cluster from this data, ` +
        `run aether cluster init instead. ${STILL_VALID}`,
    )
  }
  const { advertise = config.cluster?.address } = options
  const advertised = advertise === undefined ? undefined : parseAdvertised(advertise, config)
  const services = await options.servicePorts(config)
  const socket = await connect(invitation)
  const conversation = new Conversation(socket)
  try {
    const offer = await receive(conversation, Offer)
    checkOffer(offer, file, options)
    const candidates = advertised ? [advertised] : guessAddresses(invitation, socket, config)
    const [ownAddresses] = await Promise.all([
      checkOwnPorts({ conversation, offer, candidates, config, services, warn: options.warn }),
      checkMembers(offer, candidates),
    ])
    if (stopUnusedNode === undefined) {
      const host = file.has('host') ? config.host : ownAddresses.listen.host
      await checkHttpPort({ host, port: config.port })
    }
    const address = formatAddress(ownAddresses.address)
    const ownId = options.id ?? config.cluster?.id
    const dataWarning = ownId && nodeRemovalWarning(ownId, offer.dataDirectories ?? [])
    if (dataWarning) options.warn(dataWarning)
    conversation.send({ address, id: ownId })
    const response = await receive(conversation, JoinResponse)
    if ('refusal' in response) throw joinError(response.refusal.message, response.refusal.next)
    const { id, keys, shared, isReplacement = false } = response
    const { cluster, self: inviter } = offer
    const others = offer.members.filter((member) => member.id !== id)
    const contacts = others.map((member) => [member.id as NodeId, member.address] as const)
    const hosts = hostsFor(ownAddresses.address, invitation, offer)
    const settings = settingsToCopy(shared)
    const enrollment = { kind: 'join', contacts } as const
    let previousData: string | undefined
    if (stopUnusedNode !== undefined) {
      await stopUnusedNode()
      previousData = await setDataAside(config.data)
    }
    const membership = { ...ownAddresses, cluster, id, keys, hosts, settings, enrollment }
    const written = await file.write({ ...membership, zone: options.zone })
    for (const warning of settingWarnings(file.read(), offer, shared)) options.warn(warning)
    return {
      ...written,
      cluster,
      id,
      address,
      inviter,
      isSecond: offer.members.length === 1,
      isReplacement,
      previousData,
      copiedSettings: Object.keys(settings).filter((name) => !file.has(name)),
      missingSettings: offer.settings
        .map(snakeCase)
        .filter((name) => !OWN_SETTINGS.test(name) && !(name in settings) && !file.has(name)),
    }
  } finally {
    conversation.end()
  }
}

async function connect({ address, secret }: Invitation): Promise<TLSSocket> {
  try {
    return await dialInvited(address, secret, AbortSignal.timeout(CONNECT_TIMEOUT_MS))
  } catch (cause) {
    const member = formatAddress(address)
    if (isKeyRefused((cause as NodeJS.ErrnoException).code)) {
      const message = `${member} does not recognise this invitation: it was already used, is older than an hour, or was not copied exactly`
      throw joinError(message, INVITE_AGAIN)
    }
    throw joinError(
      `the member at ${member} cannot be reached: ${errorMessage(cause)}`,
      `Check that it is running, and that its port ${address.port} is open to this machine.`,
    )
  }
}

async function receive<T>(conversation: Conversation, schema: z.ZodType<T>): Promise<T> {
  const message = await conversation.receive(schema)
  if (message !== undefined) return message
  const next = 'Check that the member runs the same Aether version as this machine, and try again.'
  throw joinError('the member closed the connection', next)
}

function checkOffer(offer: Offer, file: SettingsFile, { version, warn }: JoinOptions): void {
  const { config, hasReplaceableKey } = file
  const aheadMs = Date.now() - offer.clockMs
  if (Math.abs(aheadMs) > CLOCK_OFFSET_MAX_MS) {
    const direction = aheadMs > 0 ? 'ahead of' : 'behind'
    const offset = `${Math.round(Math.abs(aheadMs) / 1_000)} s ${direction}`
    throw joinError(
      `the clock of this machine is ${offset} the clock of ${offer.self}`,
      `Synchronize both clocks with NTP. ${STILL_VALID}`,
    )
  }
  const ownKey = config.encryptionKeys && fingerprintOf(config.encryptionKeys.current)
  if (ownKey !== undefined && ownKey !== offer.encryptionKeyId && !hasReplaceableKey) {
    throw joinError(
      `this node is configured with an encryption key that ${offer.self} does not have`,
      `Remove the encryption key from this node's configuration. The node receives the cluster's encryption keys when it joins. ${STILL_VALID}`,
    )
  }
  if (offer.version !== version) {
    warn(`${offer.self} runs ${offer.version}, but this machine runs ${version}`)
  }
}

/**
 * Returns addresses at which the member may reach this machine, best first. Host names are
 * preferred, because they survive a change of IP address.
 */
function guessAddresses({ address }: Invitation, socket: TLSSocket, config: Config): Address[] {
  const port = defaultClusterPort(config)
  const { localAddress = '' } = socket
  const ownName = hostname().toLowerCase()
  // Complete an unqualified host name with the member's domain, such as `.example.com`.
  const domain = ownName.includes('.') ? '' : address.host.replace(/^[^.]*/, '')
  const usesDns = isHostName(address.host) && !isLoopback(localAddress)
  const names = usesDns ? [ownName + domain, ownName] : []
  return [...new Set([...names, localAddress])]
    .map((host) => ({ host, port }))
    .filter((it) => parseAddress(formatAddress(it)) !== undefined)
}

type PortCheck = {
  readonly conversation: Conversation
  readonly offer: Offer
  readonly candidates: readonly Address[]
  readonly config: Config
  readonly services: ReadonlyMap<number, string>
  readonly warn: (text: string) => void
}

/**
 * Has the member connect to this machine. Resolves with the first candidate address that it can
 * reach, and with the address to listen on. An unusable service port only causes a warning.
 */
async function checkOwnPorts({
  conversation,
  offer,
  candidates,
  config,
  services,
  warn,
}: PortCheck) {
  const nonce = randomUUID()
  const listen = await chooseListenAddress(candidates.at(-1) ?? { host: '', port: 0 }, config)
  const listeners: Server[] = []
  const servicePorts: number[] = []
  try {
    const listener = await listenForProbes(listen, nonce).catch((cause) => {
      throw clusterPortError(listen, cause)
    })
    listeners.push(listener)
    for (const [port, service] of services) {
      try {
        listeners.push(await listenForProbes({ host: listen.host, port }, nonce))
        servicePorts.push(port)
      } catch (cause) {
        warn(`the service ${service} could not listen on its port: ${errorMessage(cause)}`)
      }
    }
    const addresses = candidates.flatMap(({ host, port }) =>
      [port, ...servicePorts].map((each) => formatAddress({ host, port: each })),
    )
    conversation.send({ addresses, word: nonce })
    const { failures } = await receive(conversation, ProbeResult)
    const address = candidates.find((it) => failures[formatAddress(it)] === undefined)
    if (address === undefined) {
      const tried = candidates.map(formatAddress).map((it) => `${it} (${failures[it]})`)
      throw joinError(
        `${offer.self} cannot reach this machine at ${tried.join(' or ')}`,
        `Open the port ${listen.port} to the other nodes, ` +
          `or specify another address with --advertise. ${STILL_VALID}`,
      )
    }
    for (const port of servicePorts) {
      const serviceAddress = formatAddress({ host: address.host, port })
      if (failures[serviceAddress] === undefined) continue
      const advice = `open that port before you use the service ${services.get(port)}`
      warn(`${offer.self} cannot reach ${serviceAddress} (${failures[serviceAddress]}): ${advice}`)
    }
    return { address, listen }
  } finally {
    for (const listener of listeners) listener.close()
  }
}

/**
 * Rejects only if the port is in use. Other errors are ignored, because the node may run with more
 * privileges than this command.
 */
async function checkHttpPort(address: Address): Promise<void> {
  const listener = await listenForProbes(address, '').catch((cause) => {
    if (cause.code !== 'EADDRINUSE') return undefined
    throw joinError(
      `this node could not listen for clients on ${formatAddress(address)}: ${errorMessage(cause)}`,
      `Stop the program that uses this port, or choose another port with --port. ${STILL_VALID}`,
    )
  })
  listener?.close()
}

/**
 * Rejects if a member that is up cannot be reached. Members that are down are skipped, since a
 * failure would say nothing about the network.
 */
async function checkMembers(
  { members, self }: Offer,
  ownAddresses: readonly Address[],
): Promise<void> {
  const isOwn = (address: string) => ownAddresses.map(formatAddress).includes(address)
  const others = members.filter(({ id, isUp, address }) => isUp && id !== self && !isOwn(address))
  const results = await Promise.all(
    others.map(async ({ id, address }) => {
      const reason = await probe(address)
      return reason === undefined ? [] : [`${id} at ${address} (${reason})`]
    }),
  )
  const unreachable = results.flat()
  if (unreachable.length === 0) return
  throw joinError(
    `this machine cannot reach ${unreachable.join(' and ')}`,
    `All nodes must be able to reach each other. ${STILL_VALID}`,
  )
}

/**
 * Returns the `hosts` setting for this node: the member's `hosts`, such as a load balancer's name,
 * without the member's own name, and with this machine's DNS name if it has one.
 */
function hostsFor({ host }: Address, { address }: Invitation, { hosts }: Offer): string[] {
  const ownNames = isHostName(host) ? [host] : []
  const inherited = hosts.flatMap((name) => (name === address.host ? ownNames : name))
  return [...new Set([...inherited, ...ownNames])]
}

const STILL_VALID = 'The invitation is still valid.'

function joinError(message: string, next: string): AetherError {
  return new AetherError('join-refused', message, next)
}

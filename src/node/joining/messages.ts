/**
 * The join protocol between a member and an invited machine (the guest): JSON Lines over TLS, with
 * the invitation as the pre-shared key. Only the last step consumes the invitation.
 *
 *     Offer                       member → guest   cluster details for the guest's checks
 *     ProbeRequest, ProbeResult   guest ⇄ member   the member connects to ports of the guest
 *     JoinRequest, JoinResponse   guest ⇄ member   the guest gets its name, keys and settings
 */
import { createInterface } from 'node:readline'
import type { Duplex } from 'node:stream'
import * as z from 'zod'
import { parseJson } from '../../base/json.ts'
import { Address, Name } from '../config/cluster-section.ts'

/** Probe limit: enough for three addresses of a machine, each with the node and service ports. */
const PROBES_MAX = 64

/** Size limit of a conversation, ten times the offer of a cluster with 100 members. */
const CONVERSATION_BYTES_MAX = 256 * 1_024

/**
 * Time limit of a conversation. Port checks take a few seconds, and a control state write takes at
 * most ten seconds.
 */
const CONVERSATION_TIMEOUT_MS = 60_000

export const Offer = z.object({
  cluster: Name,
  self: Name,
  version: z.string(),
  clockMs: z.number(),
  members: z.array(z.object({ id: Name, address: Address, isUp: z.boolean() })),
  /** The member's `hosts` setting. */
  hosts: z.array(z.string()),
  /** The member's `public_url` and `trusted_proxies` settings, which 0.12.0 guests require. */
  proxy: z
    .object({ publicUrl: z.string().optional(), trustedProxies: z.array(z.string()) })
    .optional(),
  /** Names of the settings that are set on the member. */
  settings: z.array(z.string()),
  encryptionKeyId: z.string().optional(),
  /** Application data directories on nodes that the guest may replace. */
  dataDirectories: z.array(z.object({ id: z.string(), node: z.string() })).optional(),
})
export type Offer = z.infer<typeof Offer>

/** Asks the member to connect to each address, where the guest responds with the nonce `word`. */
export const ProbeRequest = z.object({
  addresses: z.array(Address).max(PROBES_MAX),
  word: z.string().min(1),
})

/** An error message for each address that the member could not reach. */
export const ProbeResult = z.object({ failures: z.record(z.string(), z.string()) })

export const JoinRequest = z.object({ address: Address, id: Name.optional() })
export type JoinRequest = z.infer<typeof JoinRequest>

/** The cluster's keys, as the contents of their files. */
const Keys = z.object({
  secret: z.string(),
  previousSecret: z.string().optional(),
  encryptionKey: z.string().optional(),
  previousEncryptionKey: z.string().optional(),
})
export type Keys = z.infer<typeof Keys>

const SharedSettings = z.object({
  values: z.record(z.string(), z.unknown()),
  digests: z.array(z.object({ name: z.string(), digest: z.string() })),
})
export type SharedSettings = z.infer<typeof SharedSettings>

const JoinRefusal = z.object({ message: z.string(), next: z.string() })
export type JoinRefusal = z.infer<typeof JoinRefusal>

export const JoinResponse = z.union([
  z.object({
    id: Name,
    keys: Keys,
    /** Settings that must be the same on all nodes. */
    shared: z.optional(SharedSettings),
    /** Whether a member with this name and address was removed for the guest. */
    isReplacement: z.optional(z.boolean()),
  }),
  z.object({ refusal: JoinRefusal }),
])
export type JoinResponse = z.infer<typeof JoinResponse>

/** One side of a join connection, with limits on its duration and on the bytes received. */
export class Conversation {
  readonly #socket: Duplex
  readonly #lines: AsyncIterator<string>

  constructor(socket: Duplex) {
    const reader = createInterface({ input: socket })
    this.#socket = socket
    this.#lines = reader[Symbol.asyncIterator]()
    const deadline = setTimeout(() => socket.destroy(), CONVERSATION_TIMEOUT_MS)
    let receivedBytes = 0
    socket.on('data', ({ length }: Buffer) => {
      receivedBytes += length
      if (receivedBytes > CONVERSATION_BYTES_MAX) socket.destroy()
    })
    // Ignore errors here. `receive` reports a closed connection to the caller.
    reader.on('error', () => {})
    socket.on('error', () => {})
    socket.on('close', () => {
      clearTimeout(deadline)
      reader.close()
    })
  }

  send(message: object): void {
    this.#socket.write(`${JSON.stringify(message)}\n`)
  }

  /**
   * Returns the next message, or undefined if the connection has closed or the message does not
   * match `schema`.
   */
  async receive<T>(schema: z.ZodType<T>): Promise<T | undefined> {
    const line = await this.#lines.next().catch(() => undefined)
    if (line === undefined || line.done) return undefined
    return schema.safeParse(parseJson(line.value)).data
  }

  /** Closes the connection after all pending data is sent. */
  end(): void {
    this.#socket.end(() => this.#socket.destroy())
  }
}

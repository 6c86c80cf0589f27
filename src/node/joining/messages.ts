/**
 * What a member and an invited machine say to each other, as lines of JSON inside TLS whose key is
 * the invitation. Only the last step uses the invitation up.
 *
 *     Offer                       member → guest   what the guest checks itself against
 *     ProbeRequest, ProbeResult   guest ⇄ member   the member connects to ports of the guest
 *     JoinRequest, JoinAnswer     guest ⇄ member   the guest gets its name, keys and shared settings
 */
import { createInterface } from 'node:readline'
import type { Duplex } from 'node:stream'
import * as z from 'zod'
import { parseJson } from '../../base/json.ts'
import { Address, Name } from '../config/cluster-section.ts'

/** Three names of a machine, each with the ports of the node and its services. */
const PROBES_MAX = 64

/** The offer of a cluster of a hundred members is a tenth of this. */
const CONVERSATION_BYTES_MAX = 256 * 1_024

/** The checks of ports take some seconds, and a write to the control state ten at most. */
const CONVERSATION_MS = 60_000

export const Offer = z.object({
  cluster: Name,
  self: Name,
  version: z.string(),
  clockMs: z.number(),
  members: z.array(z.object({ id: Name, address: Address, isUp: z.boolean() })),
  /** The member's setting `hosts`. */
  hosts: z.array(z.string()),
  /** Its settings `public_url` and `trusted_proxies`, for guests up to 0.5.0. */
  proxy: z.object({ publicUrl: z.string().optional(), trustedProxies: z.array(z.string()) }),
  /** The names of the other settings that the member was given. */
  settings: z.array(z.string()),
  encryptionKeyId: z.string().optional(),
  /** Application data on nodes that the guest may replace. Absent from members up to 0.6.0. */
  dataDirectories: z.array(z.object({ id: z.string(), node: z.string() })).optional(),
})
export type Offer = z.infer<typeof Offer>

/** At each address the guest listens, and sends `word` to whoever connects. */
export const ProbeRequest = z.object({
  addresses: z.array(Address).max(PROBES_MAX),
  word: z.string().min(1),
})

/** The reason for each address that the member has not reached. */
export const ProbeResult = z.object({ failures: z.record(z.string(), z.string()) })

export const JoinRequest = z.object({ address: Address, id: Name.optional() })
export type JoinRequest = z.infer<typeof JoinRequest>

/** As the texts of their files. */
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

export const JoinAnswer = z.union([
  z.object({
    id: Name,
    keys: Keys,
    /** The settings that must agree on all nodes. Absent from members up to 0.5.0. */
    shared: z.optional(SharedSettings),
    /** Whether a member with this name and address was removed for the guest. */
    isReplacement: z.optional(z.boolean()),
  }),
  z.object({ refusal: JoinRefusal }),
])
export type JoinAnswer = z.infer<typeof JoinAnswer>

/** One side of the connection. Its time and size are limited. */
export class Conversation {
  readonly #socket: Duplex
  readonly #lines: AsyncIterator<string>

  constructor(socket: Duplex) {
    const reader = createInterface({ input: socket })
    this.#socket = socket
    this.#lines = reader[Symbol.asyncIterator]()
    const deadline = setTimeout(() => socket.destroy(), CONVERSATION_MS)
    let receivedBytes = 0
    socket.on('data', ({ length }: Buffer) => {
      receivedBytes += length
      if (receivedBytes > CONVERSATION_BYTES_MAX) socket.destroy()
    })
    // `receive` reports the end.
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

  /** Undefined when the connection has ended, or the next message is of another kind. */
  async receive<T>(schema: z.ZodType<T>): Promise<T | undefined> {
    const line = await this.#lines.next().catch(() => undefined)
    return line === undefined || line.done
      ? undefined
      : schema.safeParse(parseJson(line.value)).data
  }

  /** Closes the connection when everything was sent. */
  end(): void {
    this.#socket.end(() => this.#socket.destroy())
  }
}

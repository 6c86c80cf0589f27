import { hash } from 'node:crypto'
import * as z from 'zod/mini'
import type { Infer } from '../../../api-types/endpoint.ts'
import { Token } from '../../../api-types/tokens.ts'
import { User } from '../../../api-types/users.ts'
import type { RequestId } from '../../../base/ids.ts'
import {
  type DistributedMap,
  type MapOperation,
  type MapSpace,
  type OutcomeUnknown,
  type Unavailable,
  VALUE_BYTES_MAX,
} from '../../../base/port.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { CONTENDED, retryOnConflict } from '../../../base/retry-on-conflict.ts'
import { scanAll } from '../../../base/scan.ts'

const Tokens = z.array(z.strictObject({ ...Token.shape, sha256: z.string() }))

/** A local user has a password, or else a link at which to set one. */
const LocalLogin = z.strictObject({
  passwordHash: z.optional(z.string()),
  link: z.optional(z.strictObject({ sha256: z.string(), expiresMs: z.number() })),
})

const UserRecord = z.extend(
  z.omit(User, { isLocal: true, linkExpiresMs: true, clusterTokens: true }),
  {
    /** Local users have 2. Nodes before 0.5.0 refuse it, or they would ask the provider about them. */
    format: z.literal([1, 2]),
    subject: z.string(),
    /** Encrypted by `TokenCipher`. */
    refreshToken: z.optional(z.string()),
    /** When a node last began to ask the provider. */
    checkedMs: z.number(),
    /** That node has not stored the answer yet, and no other may ask meanwhile. */
    isBeingChecked: z.optional(z.boolean()),
    tokens: Tokens,
    local: z.optional(LocalLogin),
    /** When an earlier user with this name was removed. */
    nameReusedMs: z.optional(z.number()),
    /** Failed sign-ins before this time do not count. */
    unlockedMs: z.optional(z.number()),
  },
)

/** Nodes of 0.3.0 accept all `tokens`, so those of a suspended user are stored beside them. */
const StoredUser = z.extend(UserRecord, { suspendedTokens: z.optional(Tokens) })

/** Replaces the record of a removed user. Older nodes treat it as no user, too. */
const Tombstone = z.object({ removedMs: z.number() })

/** A person with all their tokens, so that one write ends them all. */
export type UserRecord = Infer<typeof UserRecord>

export type UserChange = {
  readonly before: UserRecord | undefined
  readonly after: UserRecord | undefined
}

export type UserStoreOptions = {
  readonly map: DistributedMap
  readonly newRequestId: () => RequestId
  /** Called after each change that this node has made. */
  readonly onChange: (change: UserChange) => void
}

export const USER_SPACE = 'users'

const PARTITION_KEY = 'users'

/** The key of a user's record. Personal tokens contain it, so it does not reveal the name. */
export function userIdOf(name: string): string {
  return hash('sha256', name).slice(0, 24)
}

/** The users, in the replicated map. Local ones and those of a provider share one set of names. */
export class UserStore {
  readonly #options: UserStoreOptions

  constructor(options: UserStoreOptions) {
    this.#options = options
  }

  async get(id: string): Promise<Result<UserRecord | undefined, Unavailable>> {
    const entry = await this.#space.get(PARTITION_KEY, id)
    return entry.ok ? ok(entry.value && decode(entry.value.value)) : entry
  }

  /** This node's own copy, which may be out of date; undefined if it has none. */
  peek(id: string): UserRecord | undefined {
    const entry = this.#space.peek(PARTITION_KEY, id)
    return entry && decode(entry.value)
  }

  /** Ascending by name. */
  async list(): Promise<Result<readonly UserRecord[], Unavailable>> {
    const entries = await scanAll(this.#space, PARTITION_KEY)
    if (!entries.ok) return entries
    const users = entries.value.flatMap(({ value }) => decode(value) ?? [])
    return ok(users.sort((a, b) => (a.name < b.name ? -1 : 1)))
  }

  /**
   * Replaces a record atomically by what `decide` makes of it; undefined removes it. `decide` is
   * called again if somebody else has changed the record meanwhile.
   */
  async change<E>(
    name: string,
    decide: (user: UserRecord | undefined) => Result<UserRecord | undefined, E>,
  ): Promise<Result<UserChange, E | Unavailable | OutcomeUnknown>> {
    const { onChange } = this.#options
    const sortKey = userIdOf(name)
    return retryOnConflict(CONTENDED, async () => {
      const entry = await this.#space.get(PARTITION_KEY, sortKey)
      if (!entry.ok) return entry
      const before = entry.value && decode(entry.value.value)
      const decided = decide(before)
      if (!decided.ok) return decided
      if (decided.value === before) return ok({ before, after: before })
      const nameReusedMs = before?.nameReusedMs ?? (entry.value && removalTimeOf(entry.value.value))
      const change = { before, after: decided.value && { ...decided.value, nameReusedMs } }
      const value = change.after
        ? encode(change.after)
        : Buffer.from(JSON.stringify({ removedMs: Date.now() }))
      if (value.length > VALUE_BYTES_MAX) return err(TOO_LARGE)
      const condition = entry.value?.version ?? 'absent'
      const operation: MapOperation = { kind: 'put', sortKey, value, condition }
      let written = await this.#write(operation)
      // A full disk accepts only deletes, and must not prevent a removal.
      if (!written.ok && written.error.kind === 'no-space' && change.after === undefined) {
        written = await this.#write({ kind: 'delete', sortKey, condition })
      }
      if (written.ok) {
        onChange(change)
        return ok(change)
      }
      if (written.error.kind === 'no-space') return err(DISK_FULL)
      return written.error.kind === 'conflict' ? 'conflict' : err(written.error)
    })
  }

  #write(operation: MapOperation) {
    return this.#space.write(PARTITION_KEY, [operation], {
      requestId: this.#options.newRequestId(),
    })
  }

  get #space(): MapSpace {
    return this.#options.map.space(USER_SPACE)
  }
}

const TOO_LARGE = { kind: 'unavailable', reason: 'the user has too many groups to store' } as const
const DISK_FULL = { kind: 'unavailable', reason: 'the disk is full' } as const

function encode(user: UserRecord): Buffer {
  const isSuspended = user.leftMs !== undefined
  const stored = isSuspended ? { ...user, tokens: [], suspendedTokens: user.tokens } : user
  return Buffer.from(JSON.stringify(stored))
}

/** Undefined for a record of a later format, whose tokens are then refused. */
function decode(bytes: Uint8Array): UserRecord | undefined {
  const stored = StoredUser.safeParse(JSON.parse(Buffer.from(bytes).toString())).data
  if (stored === undefined) return undefined
  const { suspendedTokens, ...user } = stored
  return { ...user, tokens: suspendedTokens ?? user.tokens }
}

function removalTimeOf(bytes: Uint8Array): number | undefined {
  return Tombstone.safeParse(JSON.parse(Buffer.from(bytes).toString())).data?.removedMs
}

/** Invalidates the invitation link in a record from a backup: it may have been used since. */
export function withExpiredLink(bytes: Uint8Array): Uint8Array {
  const user = decode(bytes)
  if (user?.local?.link === undefined) return bytes
  return encode({ ...user, local: { link: { sha256: '', expiresMs: 0 } } })
}

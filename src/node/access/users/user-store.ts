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
import { USER_SPACE } from '../../../base/stored-names.ts'

const Tokens = z.array(
  z.strictObject({ ...Token.shape, sha256: z.string(), oldSha256: z.optional(z.string()) }),
)

/** Credentials of a local user: a password hash, or an invitation link for setting a password. */
const LocalLogin = z.strictObject({
  passwordHash: z.optional(z.string()),
  link: z.optional(z.strictObject({ sha256: z.string(), expiresMs: z.number() })),
})

const UserRecord = z.extend(
  z.omit(User, { isLocal: true, linkExpiresMs: true, clusterTokens: true }),
  {
    /** Format 2 marks local users. */
    format: z.literal([1, 2]),
    subject: z.string(),
    /** OIDC refresh token, encrypted by `TokenCipher`. */
    refreshToken: z.optional(z.string()),
    /** Start time of the most recent recheck with the provider. */
    checkedMs: z.number(),
    /**
     * Whether a recheck is in progress. No other recheck starts until it has finished or timed out.
     */
    isBeingChecked: z.optional(z.boolean()),
    tokens: Tokens,
    local: z.optional(LocalLogin),
    /** Time at which an earlier user with this name was removed. */
    nameReusedMs: z.optional(z.number()),
    /** Time of the last unlock. Earlier failed sign-ins do not count. */
    unlockedMs: z.optional(z.number()),
  },
)

/** Stored form of a user. A suspended user's tokens are in `suspendedTokens`. */
const StoredUser = z.extend(UserRecord, { suspendedTokens: z.optional(Tokens) })

/** Record that replaces a removed user. */
const Tombstone = z.object({ removedMs: z.number() })

/** A user with all their tokens, so that a single write can revoke them all. */
export type UserRecord = Infer<typeof UserRecord>

export type UserChange = {
  readonly before: UserRecord | undefined
  readonly after: UserRecord | undefined
}

export type UserStoreOptions = {
  readonly map: DistributedMap
  readonly newRequestId: () => RequestId
  /** Called after each change that this node has made. The change is acknowledged after it. */
  readonly onChange: (change: UserChange) => Promise<Result<void, OutcomeUnknown>>
}

export const USERS_KEY = 'users'

/** Returns the key of a user's record. It is a hash of the name, since personal tokens embed it. */
export function userIdOf(name: string): string {
  return hash('sha256', name).slice(0, 24)
}

/** Stores users in the replicated map. Local and identity provider users share one namespace. */
export class UserStore {
  readonly #options: UserStoreOptions

  constructor(options: UserStoreOptions) {
    this.#options = options
  }

  async get(id: string): Promise<Result<UserRecord | undefined, Unavailable>> {
    const entry = await this.#space.get(USERS_KEY, id)
    return entry.ok ? ok(entry.value && decode(entry.value.value)) : entry
  }

  /** Returns this node's local copy of a user, which may be stale; undefined if there is none. */
  peek(id: string): UserRecord | undefined {
    const entry = this.#space.peek(USERS_KEY, id)
    return entry && decode(entry.value)
  }

  /** Returns all users, sorted by name. */
  async list(): Promise<Result<readonly UserRecord[], Unavailable>> {
    const entries = await scanAll(this.#space, USERS_KEY)
    if (!entries.ok) return entries
    const users = entries.value.flatMap(({ value }) => decode(value) ?? [])
    return ok(users.sort((a, b) => (a.name < b.name ? -1 : 1)))
  }

  /**
   * Atomically replaces a user record with the result of `decide`; undefined removes the user.
   * `decide` is called again if the record was changed concurrently.
   */
  async change<E>(
    name: string,
    decide: (user: UserRecord | undefined) => Result<UserRecord | undefined, E>,
  ): Promise<Result<UserChange, E | Unavailable | OutcomeUnknown>> {
    const { onChange } = this.#options
    const sortKey = userIdOf(name)
    return retryOnConflict(CONTENDED, async () => {
      const entry = await this.#space.get(USERS_KEY, sortKey)
      if (!entry.ok) return entry
      const storedBytes = entry.value?.value
      const before = storedBytes && decode(storedBytes)
      const decided = decide(before)
      if (!decided.ok) return decided
      if (decided.value === before) return ok({ before, after: before })
      const nameReusedMs = before?.nameReusedMs ?? decodeRemovalTime(storedBytes)
      const after = decided.value && { ...decided.value, nameReusedMs }
      const value = after === undefined ? encodeTombstone(Date.now()) : encode(after)
      if (value.length > VALUE_BYTES_MAX) return err(TOO_LARGE)
      const condition = entry.value?.version ?? 'absent'
      const operation: MapOperation = { kind: 'put', sortKey, value, condition }
      let written = await this.#write(operation)
      // A full disk accepts only deletes. Remove the user without a tombstone in that case.
      if (!written.ok && written.error.kind === 'no-space' && after === undefined) {
        written = await this.#write({ kind: 'delete', sortKey, condition })
      }
      if (written.ok) {
        const change = { before, after }
        const applied = await onChange(change)
        return applied.ok ? ok(change) : applied
      }
      if (written.error.kind === 'no-space') return err(DISK_FULL)
      return written.error.kind === 'conflict' ? 'conflict' : err(written.error)
    })
  }

  #write(operation: MapOperation) {
    return this.#space.write(USERS_KEY, [operation], {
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

/**
 * Parses a user record. Returns undefined for a tombstone, and for a newer format, whose tokens are
 * then rejected.
 */
function decode(bytes: Uint8Array): UserRecord | undefined {
  const stored = StoredUser.safeParse(JSON.parse(Buffer.from(bytes).toString())).data
  if (stored === undefined) return undefined
  const { suspendedTokens, ...user } = stored
  return { ...user, tokens: suspendedTokens ?? user.tokens }
}

function encodeTombstone(removedMs: number): Buffer {
  return Buffer.from(JSON.stringify({ removedMs }))
}

/** Returns the time in a tombstone, or undefined if `bytes` is not a tombstone. */
function decodeRemovalTime(bytes: Uint8Array | undefined): number | undefined {
  if (bytes === undefined) return undefined
  return Tombstone.safeParse(JSON.parse(Buffer.from(bytes).toString())).data?.removedMs
}

/**
 * Returns the record to restore for a user. An invitation link is invalidated, since it may have
 * been used. A user who has signed in on the new server keeps those tokens, and so can finish the
 * restore.
 */
export function restoredUser(saved: Uint8Array, present: Uint8Array | undefined): Uint8Array {
  const user = decode(saved)
  const current = present && decode(present)
  if (user === undefined) return current === undefined ? saved : encode(current)
  const kept = current?.subject === user.subject ? current.tokens : []
  const restored = user.tokens.filter(({ name }) => !kept.some((token) => token.name === name))
  const local = user.local?.link ? { link: { sha256: '', expiresMs: 0 } } : user.local
  return encode({ ...user, local, tokens: [...restored, ...kept] })
}

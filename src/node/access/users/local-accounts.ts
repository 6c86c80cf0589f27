import { randomBytes } from 'node:crypto'

import type { SignedIn } from '../../../api-types/users.ts'
import { assert } from '../../../base/assert.ts'
import { Mutex } from '../../../base/mutex.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { type ControlAccess, ControlTable, type Unconfirmed } from '../control-table.ts'
import { digestOf } from '../credential.ts'
import { hashPassword, matchesHash } from '../password-hash.ts'
import type { ClientAddress } from './client-address.ts'
import { WRONG_PASSWORD } from './identity-provider.ts'
import {
  afterLocalSignIn,
  afterReset,
  type Link,
  type LocalUserRefusal,
  nameTakenRefusal,
  newLocalUser,
  requireLink,
  requireLocal,
  withGroups,
  withPassword,
} from './local-user.ts'
import { makeLoginToken } from './personal-tokens.ts'
import type { AttemptRefusal, SignInAttempts } from './sign-in-attempts.ts'
import { afterUnlock, type UserRefusal } from './user.ts'
import { type UserRecord, type UserStore, userIdOf } from './user-store.ts'

export type LocalAccountsOptions = {
  readonly users: UserStore
  readonly control: ControlAccess
  readonly attempts: SignInAttempts
  readonly tokenLifetimeMs: number
  /** Returns the cluster time used to delete expired tokens. See `DeletionClock`. */
  readonly reachedMs: () => number
  /** Called when `isInUse` may have changed. */
  readonly onChange: () => void
}

export type LocalRefusal = LocalUserRefusal | AttemptRefusal | UserRefusal | Unconfirmed

type Invitation = { readonly user: UserRecord; readonly code: string; readonly expiresMs: number }

type LocalResult<T> = Promise<Result<T, LocalRefusal>>

type UserUpdate = (user: UserRecord | undefined) => Result<UserRecord, LocalRefusal>

/**
 * Control key that is set when the first local user is added, so that anonymous requests never have
 * to list the users.
 */
const IN_USE_KEY = 'access/local-users'

/**
 * Lifetime of an invitation link. It allows for a week's absence, but limits the risk from a link
 * that is found later in an old email.
 */
const LINK_LIFETIME_MS = 7 * 86_400_000

/** Length limit of the hash queue. The last request in a full queue waits a few seconds. */
const WAITING_HASHES_MAX = 32

const BUSY = { kind: 'unavailable', reason: 'Too many password checks are in progress' } as const

/** Adds local users, and checks and sets their passwords. All names must be normalized. */
export class LocalAccounts {
  readonly #options: LocalAccountsOptions
  readonly #inUse: ControlTable<true>
  /** Runs one hash at a time, which leaves the rest of the thread pool for artifact I/O. */
  readonly #hashing = new Mutex()
  #waitingHashes = 0

  constructor(options: LocalAccountsOptions) {
    const { control: access, onChange } = options
    this.#options = options
    this.#inUse = new ControlTable({ access, prefix: IN_USE_KEY, parse: () => true, onChange })
  }

  open(): Promise<void> {
    return this.#inUse.open()
  }

  close(): void {
    this.#inUse.close()
  }

  /** Whether a local user has ever been added. */
  get isInUse(): boolean {
    return this.#inUse.rows.length > 0
  }

  async add(name: string, groups: readonly string[]): LocalResult<Invitation> {
    if (!this.isInUse) {
      const marked = await this.#inUse.write([{ kind: 'put', key: IN_USE_KEY, value: 'true' }])
      if (!marked.ok && marked.error.kind !== 'conflict') return err(marked.error)
    }
    return this.#invite(name, (user, link) =>
      user === undefined ? ok(newLocalUser(name, groups, link)) : err(nameTakenRefusal(user)),
    )
  }

  reset(name: string): LocalResult<Invitation> {
    return this.#invite(name, (user, link) =>
      afterReset(user && afterUnlock(user, Date.now()), link),
    )
  }

  setGroups(name: string, groups: readonly string[]): LocalResult<UserRecord> {
    return this.#change(name, (user) => withGroups(user, groups))
  }

  /** Signs a local user in. `user` is the stored record for `name`, if there is one. */
  async signIn(
    name: string,
    user: UserRecord | undefined,
    password: string,
    address: ClientAddress,
  ): LocalResult<SignedIn> {
    const precondition = await this.#checkPassword(name, user, password, address)
    return precondition.ok ? this.#issueLoginToken(name, precondition.value) : precondition
  }

  /** Sets the password with an invitation code, which is then invalid, and signs the user in. */
  async setPassword(name: string, code: string, password: string): LocalResult<SignedIn> {
    const checkLink: UserUpdate = (user) => requireLink(user, digestOf(code), Date.now())
    const read = await this.#options.users.get(userIdOf(name))
    if (!read.ok) return read
    // Check the code first, so that a request without a valid link cannot trigger a slow hash.
    const invited = checkLink(read.value)
    if (!invited.ok) return invited
    const hash = await this.#queueHash(() => hashPassword(password))
    if (!hash.ok) return hash
    return this.#issueLoginToken(name, (current) => {
      const user = checkLink(current)
      return user.ok ? ok(withPassword(user.value, hash.value)) : user
    })
  }

  async changePassword(
    login: { readonly user: string; readonly token: string },
    { oldPassword, password }: { readonly oldPassword: string; readonly password: string },
    address: ClientAddress,
  ): LocalResult<UserRecord> {
    const read = await this.#options.users.get(userIdOf(login.user))
    if (!read.ok) return read
    const local = requireLocal(read.value)
    if (!local.ok) return local
    const precondition = await this.#checkPassword(login.user, local.value, oldPassword, address)
    if (!precondition.ok) return precondition
    const hash = await this.#queueHash(() => hashPassword(password))
    if (!hash.ok) return hash
    return this.#change(login.user, (current) => {
      const user = precondition.value(current)
      return user.ok ? ok(withPassword(user.value, hash.value, login.token)) : user
    })
  }

  /**
   * Verifies a password. Returns a precondition for the next write, which fails if the password has
   * been changed or reset in the meantime.
   */
  #checkPassword(
    name: string,
    user: UserRecord | undefined,
    password: string,
    address: ClientAddress,
  ): LocalResult<UserUpdate> {
    const hash = user?.local?.passwordHash
    const precondition: UserUpdate = (current) =>
      current !== undefined && current.local?.passwordHash === hash
        ? ok(current)
        : err(WRONG_PASSWORD)
    return this.#options.attempts.run<UserUpdate, LocalRefusal>(
      { address, name, user },
      async () => {
        const matched = await this.#queueHash(() => matchesHash(password, hash))
        if (!matched.ok) return matched
        return matched.value ? ok(precondition) : err(WRONG_PASSWORD)
      },
    )
  }

  async #queueHash<T>(hash: () => Promise<T>): Promise<Result<T, typeof BUSY>> {
    if (this.#waitingHashes >= WAITING_HASHES_MAX) return err(BUSY)
    this.#waitingHashes += 1
    try {
      return ok(await this.#hashing.run(hash))
    } finally {
      this.#waitingHashes -= 1
    }
  }

  async #issueLoginToken(name: string, decide: UserUpdate): LocalResult<SignedIn> {
    const { tokenLifetimeMs, reachedMs } = this.#options
    const nowMs = Date.now()
    const { shown, record } = makeLoginToken(name, nowMs, tokenLifetimeMs)
    const changed = await this.#change(name, (current) => {
      const user = decide(current)
      if (!user.ok) return user
      if (user.value.disabledMs !== undefined) return err({ kind: 'disabled' })
      return ok(afterLocalSignIn(user.value, record, nowMs, reachedMs()))
    })
    return changed.ok ? ok({ ...shown, user: name, groups: changed.value.groups }) : changed
  }

  async #invite(
    name: string,
    decide: (user: UserRecord | undefined, link: Link) => ReturnType<UserUpdate>,
  ): LocalResult<Invitation> {
    const code = randomBytes(32).toString('base64url')
    const expiresMs = Date.now() + LINK_LIFETIME_MS
    const link = { sha256: digestOf(code), expiresMs }
    const changed = await this.#change(name, (user) => decide(user, link))
    return changed.ok ? ok({ user: changed.value, code, expiresMs }) : changed
  }

  async #change(name: string, decide: UserUpdate): LocalResult<UserRecord> {
    const changed = await this.#options.users.change(name, decide)
    if (!changed.ok) return changed
    assert(changed.value.after !== undefined, 'a local user was unexpectedly removed by an update')
    return ok(changed.value.after)
  }
}

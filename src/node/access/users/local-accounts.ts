import { randomBytes } from 'node:crypto'

import type { SignedIn } from '../../../api-types/users.ts'
import { assert } from '../../../base/assert.ts'
import { Mutex } from '../../../base/mutex.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { type ControlAccess, ControlTable, type NoAnswer } from '../control-table.ts'
import { digestOf } from '../credential.ts'
import { hashPassword, matchesHash } from '../password-hash.ts'
import type { ClientAddress } from './client-address.ts'
import {
  afterLocalSignIn,
  afterReset,
  type Link,
  type LocalUserRefusal,
  newLocalUser,
  refusalOfTaken,
  requireLink,
  requireLocal,
  withGroups,
  withPassword,
} from './local-user.ts'
import { makeLoginToken } from './personal-tokens.ts'
import type { AttemptRefusal, SignInAttempts } from './sign-in-attempts.ts'
import { type UserRefusal, unlocked } from './user.ts'
import { type UserRecord, type UserStore, userIdOf } from './user-store.ts'

export type LocalAccountsOptions = {
  readonly users: UserStore
  readonly control: ControlAccess
  readonly attempts: SignInAttempts
  readonly tokenLifetimeMs: number
  /** The time by which expired tokens are deleted: see `DeletionClock`. */
  readonly reachedMs: () => number
  /** Called when `isInUse` may have changed. */
  readonly onChange: () => void
}

export type LocalRefusal = LocalUserRefusal | AttemptRefusal | UserRefusal | NoAnswer

type Invitation = { readonly user: UserRecord; readonly code: string; readonly expiresMs: number }

type Answer<T> = Promise<Result<T, LocalRefusal>>

type Decide = (user: UserRecord | undefined) => Result<UserRecord, LocalRefusal>

/** Exists from the first local user on, so that no anonymous request has to list the users. */
const IN_USE_KEY = 'access/local-users'

/** A link survives a week's holiday, and is worthless in an old mailbox. */
const LINK_LIFETIME_MS = 7 * 86_400_000

/** The last of them waits some seconds for its turn. */
const WAITING_HASHES_MAX = 32

const BUSY = { kind: 'unavailable', reason: 'Too many password checks are in progress' } as const

/** The same for an unknown name, so that nobody can find out which names exist. */
const WRONG_PASSWORD = { kind: 'rejected', reason: 'the name or the password is wrong' } as const

/** Adds local users, and checks and sets their passwords. Names are given in their normal form. */
export class LocalAccounts {
  readonly #options: LocalAccountsOptions
  readonly #inUse: ControlTable<true>
  /** One hash at a time: the other threads of the pool read and write artifacts. */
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

  async add(name: string, groups: readonly string[]): Answer<Invitation> {
    if (!this.isInUse) {
      const noted = await this.#inUse.write([{ kind: 'put', key: IN_USE_KEY, value: 'true' }])
      if (!noted.ok && noted.error.kind !== 'conflict') return err(noted.error)
    }
    return this.#invite(name, (user, link) =>
      user === undefined ? ok(newLocalUser(name, groups, link)) : err(refusalOfTaken(user)),
    )
  }

  reset(name: string): Answer<Invitation> {
    return this.#invite(name, (user, link) => afterReset(user && unlocked(user, Date.now()), link))
  }

  setGroups(name: string, groups: readonly string[]): Answer<UserRecord> {
    return this.#change(name, (user) => withGroups(user, groups))
  }

  /** `user` is the record of that name, if there is one. */
  async signIn(
    name: string,
    user: UserRecord | undefined,
    password: string,
    address: ClientAddress,
  ): Answer<SignedIn> {
    const unchanged = await this.#checkPassword(name, user, password, address)
    return unchanged.ok ? this.#issueLoginToken(name, unchanged.value) : unchanged
  }

  /** Uses up the link, and signs the user in. */
  async setPassword(name: string, code: string, password: string): Answer<SignedIn> {
    const withLink: Decide = (user) => requireLink(user, digestOf(code), Date.now())
    const read = await this.#options.users.get(userIdOf(name))
    // Checked before the slow hash, so that a stranger causes none.
    const invited = read.ok ? withLink(read.value) : read
    if (!invited.ok) return invited
    const hash = await this.#inTurn(() => hashPassword(password))
    if (!hash.ok) return hash
    return this.#issueLoginToken(name, (current) => {
      const user = withLink(current)
      return user.ok ? ok(withPassword(user.value, hash.value)) : user
    })
  }

  async changePassword(
    login: { readonly user: string; readonly token: string },
    { oldPassword, password }: { readonly oldPassword: string; readonly password: string },
    address: ClientAddress,
  ): Answer<UserRecord> {
    const read = await this.#options.users.get(userIdOf(login.user))
    const local = read.ok ? requireLocal(read.value) : read
    if (!local.ok) return local
    const unchanged = await this.#checkPassword(login.user, local.value, oldPassword, address)
    if (!unchanged.ok) return unchanged
    const hash = await this.#inTurn(() => hashPassword(password))
    if (!hash.ok) return hash
    return this.#change(login.user, (current) => {
      const user = unchanged.value(current)
      return user.ok ? ok(withPassword(user.value, hash.value, login.token)) : user
    })
  }

  /** Resolves with a check for the following write: a reset in the meantime has to win. */
  #checkPassword(
    name: string,
    user: UserRecord | undefined,
    password: string,
    address: ClientAddress,
  ): Answer<Decide> {
    const hash = user?.local?.passwordHash
    const unchanged: Decide = (current) =>
      current !== undefined && current.local?.passwordHash === hash
        ? ok(current)
        : err(WRONG_PASSWORD)
    return this.#options.attempts.run<Decide, LocalRefusal>({ address, name, user }, async () => {
      const isRight = await this.#inTurn(() => matchesHash(password, hash))
      if (!isRight.ok) return isRight
      return isRight.value ? ok(unchanged) : err(WRONG_PASSWORD)
    })
  }

  async #inTurn<T>(hash: () => Promise<T>): Promise<Result<T, typeof BUSY>> {
    if (this.#waitingHashes >= WAITING_HASHES_MAX) return err(BUSY)
    this.#waitingHashes += 1
    try {
      return ok(await this.#hashing.run(hash))
    } finally {
      this.#waitingHashes -= 1
    }
  }

  async #issueLoginToken(name: string, decide: Decide): Answer<SignedIn> {
    const { tokenLifetimeMs, reachedMs } = this.#options
    const nowMs = Date.now()
    const { shown, record } = makeLoginToken(name, nowMs, tokenLifetimeMs)
    const changed = await this.#change(name, (current) => {
      const user = decide(current)
      if (user.ok && user.value.disabledMs !== undefined) return err({ kind: 'disabled' })
      return user.ok ? ok(afterLocalSignIn(user.value, record, nowMs, reachedMs())) : user
    })
    return changed.ok ? ok({ ...shown, user: name, groups: changed.value.groups }) : changed
  }

  async #invite(
    name: string,
    decide: (user: UserRecord | undefined, link: Link) => ReturnType<Decide>,
  ): Answer<Invitation> {
    const code = randomBytes(32).toString('base64url')
    const expiresMs = Date.now() + LINK_LIFETIME_MS
    const link = { sha256: digestOf(code), expiresMs }
    const changed = await this.#change(name, (user) => decide(user, link))
    return changed.ok ? ok({ user: changed.value, code, expiresMs }) : changed
  }

  async #change(name: string, decide: Decide): Answer<UserRecord> {
    const changed = await this.#options.users.change(name, decide)
    if (!changed.ok) return changed
    assert(changed.value.after !== undefined, 'a local user was unexpectedly removed by an update')
    return ok(changed.value.after)
  }
}

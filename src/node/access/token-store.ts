import type { RequestId } from '../../base/ids.ts'
import type {
  ControlEntry,
  ControlPrecondition,
  OutcomeUnknown,
  Revision,
  Unavailable,
} from '../../base/port.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { ControlFollower, type FollowerOptions } from '../../cluster/control/follower.driver.ts'
import type { StoredToken } from './authenticator.ts'
import {
  formatToken,
  makeTokenText,
  parseToken,
  principalOf,
  type Role,
  type Token,
} from './token.ts'

/**
 * The tokens of the cluster on this node: read once and then updated by a watch, so that no request waits for the control state.
 * While the node is cut off, the last known ones count.
 */
export class TokenStore {
  readonly #options: TokenStoreOptions
  readonly #follower: ControlFollower
  /** All tokens, as they were read last. */
  known: readonly StoredToken[] = []

  constructor(options: TokenStoreOptions) {
    this.#options = options
    this.#follower = new ControlFollower(options)
  }

  /** Passes the tokens on once the control state answers, and after every change. Resolves after the first time. */
  open(): Promise<void> {
    return this.#follower.follow(TOKENS, () => this.#load())
  }

  /**
   * Makes the administrator's token when the cluster has no administrator yet. If several nodes do so at the same time, one
   * succeeds. It gets the text, which is stored nowhere and has to be shown now. Undefined otherwise.
   */
  async claim(): Promise<string | undefined> {
    const known = await this.#load()
    if (known.some(({ token }) => token.role === 'admin')) return undefined
    return this.#makeAdministrator([{ key: ADMIN_TOKEN, revision: 'absent' }])
  }

  /** Replaces the administrator's token by a new one; the old one becomes invalid. */
  renew(): Promise<string | undefined> {
    return this.#makeAdministrator([])
  }

  /** All tokens, ascending by name. */
  async list(): Promise<Result<readonly Token[], Unavailable>> {
    const known = await this.#read()
    return known.ok ? ok(known.value.map(({ token }) => token)) : known
  }

  /** Makes a token. Its text is stored nowhere and has to be shown now. This node accepts the token when it resolves. */
  async create(
    name: string,
    role: Role,
    { blueprint, records }: Pick<Token, 'blueprint' | 'records'> = {},
  ): Promise<Result<Token & { readonly text: string }, NameTaken | Unavailable | OutcomeUnknown>> {
    const { control, newRequestId } = this.#options
    const text = makeTokenText()
    const createdMs = Date.now()
    const key = TOKENS + name
    const value = formatToken({ role, createdMs, blueprint, records }, text)
    const written = await control.write([{ kind: 'put', key, value }], {
      preconditions: [{ key, revision: 'absent' }],
      requestId: newRequestId(),
    })
    if (!written.ok) {
      return err(written.error.kind === 'conflict' ? { kind: 'name-taken' } : written.error)
    }
    await this.#read()
    return ok({ name, role, createdMs, blueprint, records, text })
  }

  /** Makes the token invalid: on this node when it resolves, on the others as soon as they learn of it. */
  async revoke(
    name: string,
  ): Promise<Result<Token, UnknownToken | LastAdministrator | Unavailable | OutcomeUnknown>> {
    const { control, newRequestId } = this.#options
    for (;;) {
      const known = await this.#read()
      if (!known.ok) return known
      const found = known.value.find(({ token }) => token.name === name)
      if (found === undefined) {
        return err({ kind: 'unknown-token', names: known.value.map(({ token }) => token.name) })
      }
      const administrator = known.value.find((it) => it !== found && it.token.role === 'admin')
      // There must always be an administrator: if no other token is one, `found` is the last.
      if (administrator === undefined) return err({ kind: 'last-administrator' })
      // Two administrators who revoke each other's token at once must not both succeed.
      const preconditions = [found, administrator].map(({ key, revision }) => ({ key, revision }))
      const written = await control.write([{ kind: 'delete', key: found.key }], {
        preconditions,
        requestId: newRequestId(),
      })
      if (written.ok) {
        await this.#read()
        return ok(found.token)
      }
      if (written.error.kind !== 'conflict') return err(written.error)
    }
  }

  /** Stops following the tokens. */
  close(): void {
    this.#follower.close()
  }

  async #makeAdministrator(
    preconditions: readonly ControlPrecondition[],
  ): Promise<string | undefined> {
    const text = makeTokenText()
    const value = formatToken({ role: 'admin', createdMs: Date.now() }, text)
    const operations = [{ kind: 'put' as const, key: ADMIN_TOKEN, value }]
    // The same id for all attempts: if the outcome of the first is unknown, the next one tells.
    const requestId = this.#options.newRequestId()
    const written = await this.#follower.answer((control) =>
      control.write(operations, { preconditions, requestId }),
    )
    await this.#load()
    return written?.ok ? text : undefined
  }

  /** As `#read`, but waits for the control state; empty when it was closed meanwhile. */
  async #load(): Promise<readonly KnownToken[]> {
    const known = await this.#follower.answer(() => this.#read())
    return known?.ok ? known.value : []
  }

  /** Reads the tokens, passes them on and returns them. */
  async #read(): Promise<Result<readonly KnownToken[], Unavailable>> {
    const listed = await this.#options.control.list(TOKENS)
    if (!listed.ok) return listed
    const known = listed.value.flatMap(knownToken)
    this.known = known.map(({ token, digest }) => ({ digest, principal: principalOf(token) }))
    this.#options.use(this.known)
    return ok(known)
  }
}

export type TokenStoreOptions = FollowerOptions & {
  readonly newRequestId: () => RequestId
  /** Called with all tokens. */
  readonly use: (tokens: readonly StoredToken[]) => void
}

export type NameTaken = { readonly kind: 'name-taken' }

/** `names` are the existing ones. */
export type UnknownToken = { readonly kind: 'unknown-token'; readonly names: readonly string[] }

/** Without it nobody could make further tokens. */
export type LastAdministrator = { readonly kind: 'last-administrator' }

type KnownToken = {
  readonly key: string
  readonly revision: Revision
  readonly token: Token
  readonly digest: Buffer
}

const TOKENS = 'tokens/'
const ADMIN_TOKEN = `${TOKENS}admin`

function knownToken({ key, value, revision }: ControlEntry & { readonly key: string }) {
  const parsed = parseToken(key.slice(TOKENS.length), value)
  return parsed === undefined ? [] : [{ key, revision, ...parsed }]
}

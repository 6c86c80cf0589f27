import type { Token } from '../../api-types/tokens.ts'
import type { Row } from '../../base/parsed-entries.ts'
import type { ControlPrecondition, Unavailable } from '../../base/port.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { CONTENDED, retryOnConflict } from '../../base/retry-on-conflict.ts'
import { TOKEN_PREFIX } from '../../base/stored-names.ts'
import { type ControlAccess, ControlTable, type Unconfirmed } from './control-table.ts'
import { digestOf } from './credential.ts'
import {
  formatToken,
  makeTokenText,
  parseToken,
  showToken,
  type TokenRecord,
  withNewSecret,
} from './token.ts'

const ADMIN = 'admin'

export type NameTaken = { readonly kind: 'name-taken' }

/** No token has the given name. `names` lists the existing tokens. */
export type UnknownToken = { readonly kind: 'unknown-token'; readonly names: readonly string[] }

/** The token cannot be revoked or rotated: it is the only administrator token without expiry. */
export type LastAdministrator = { readonly kind: 'last-administrator' }

/** The token stands for an imported password, so it has no secret that could be replaced. */
export type ImportedPassword = { readonly kind: 'imported-password' }

type Rotated = { readonly before: TokenRecord; readonly after: Token & { readonly token: string } }

/** Stores the cluster tokens in the control state. Personal tokens are stored with their users. */
export class TokenStore {
  /** Most recently read tokens. */
  all: readonly TokenRecord[] = []
  readonly #table: ControlTable<TokenRecord>

  /**
   * Creates the store. `onChange` receives all tokens after the first read and after every change.
   */
  constructor(access: ControlAccess, onChange: (tokens: readonly TokenRecord[]) => void) {
    this.#table = new ControlTable({
      access,
      prefix: TOKEN_PREFIX,
      parse: parseToken,
      onChange: (rows) => {
        this.all = rows.map(({ value }) => value)
        onChange(this.all)
      },
    })
  }

  /** Resolves when the tokens are loaded. */
  open(): Promise<void> {
    return this.#table.open()
  }

  close(): void {
    this.#table.close()
  }

  /**
   * Creates the initial administrator token if the cluster has none. Returns its text, which cannot
   * be retrieved later. If several nodes race, only one succeeds.
   */
  async claim(text = makeTokenText()): Promise<string | undefined> {
    if ((await this.#table.load()).some(isPermanentAdministrator)) return undefined
    return this.#createAdministrator(text, [{ key: TOKEN_PREFIX + ADMIN, revision: 'absent' }])
  }

  /** Digests of the administrator tokens without expiry, as most recently read. */
  get administratorDigests(): string[] {
    return this.#table.rows.filter(isPermanentAdministrator).map(({ value }) => value.sha256)
  }

  /** Reports whether `text` is a cluster token. */
  async has(text: string): Promise<boolean> {
    const sha256 = digestOf(text)
    return (await this.#table.load()).some(({ value }) => value.sha256 === sha256)
  }

  /** Replaces the `admin` token with a new token, and returns its text. */
  renew(text = makeTokenText()): Promise<string | undefined> {
    return this.#createAdministrator(text, [])
  }

  /** Returns all tokens, sorted by name. */
  async list(): Promise<Result<readonly TokenRecord[], Unavailable>> {
    const rows = await this.#table.read()
    return rows.ok ? ok(rows.value.map(({ value }) => value)) : rows
  }

  /** Creates a token, which this node accepts immediately. Its text cannot be retrieved later. */
  async create(
    fields: Token,
    passwordHash?: string,
  ): Promise<Result<Token & { readonly token: string }, NameTaken | Unconfirmed>> {
    const text = makeTokenText()
    const token = { ...fields, createdMs: Date.now() }
    const key = TOKEN_PREFIX + token.name
    const value = formatToken({ ...token, sha256: digestOf(text), passwordHash })
    const written = await this.#table.write(
      [{ kind: 'put', key, value }],
      [{ key, revision: 'absent' }],
    )
    if (written.ok) return ok({ ...token, token: text })
    return err(written.error.kind === 'conflict' ? { kind: 'name-taken' } : written.error)
  }

  async revoke(
    name: string,
  ): Promise<Result<TokenRecord, UnknownToken | LastAdministrator | Unconfirmed>> {
    return retryOnConflict(CONTENDED, async () => {
      const read = await this.#readToInvalidate(name)
      if (!read.ok) return read
      const { found, preconditions } = read.value
      const written = await this.#table.write([{ kind: 'delete', key: found.key }], preconditions)
      if (written.ok) return ok(found.value)
      return written.error.kind === 'conflict' ? 'conflict' : err(written.error)
    })
  }

  /**
   * Replaces a token's secret. `withCreator` records who receives it. As with a revocation, another
   * administrator token must remain, because the response with the new secret may be lost.
   */
  async rotate(
    name: string,
    withCreator: (token: TokenRecord) => TokenRecord,
    overlapMs?: number,
  ): Promise<Result<Rotated, UnknownToken | LastAdministrator | ImportedPassword | Unconfirmed>> {
    return retryOnConflict(CONTENDED, async () => {
      const read = await this.#readToInvalidate(name)
      if (!read.ok) return read
      const { found, rows, preconditions } = read.value
      const before = found.value
      if (before.passwordHash !== undefined) return err({ kind: 'imported-password' })
      const text = makeTokenText()
      const after = withCreator(withNewSecret(before, digestOf(text), Date.now(), overlapMs))
      const { createdBy } = before
      // Tokens created with the old secret pass to its creator, so that offboarding still finds them.
      const children =
        createdBy === undefined ? [] : rows.filter(({ value }) => isCreatedWith(value, before))
      const changed = [after, ...children.map(({ value }) => ({ ...value, createdBy }))]
      const written = await this.#table.write(
        changed.map((token) => ({
          kind: 'put',
          key: TOKEN_PREFIX + token.name,
          value: formatToken(token),
        })),
        [...preconditions, ...children.map(unchanged)],
      )
      if (written.ok) return ok({ before, after: { ...showToken(after), token: text } })
      return written.error.kind === 'conflict' ? 'conflict' : err(written.error)
    })
  }

  /** Finds a token whose secret is about to stop working, and the preconditions of that write. */
  async #readToInvalidate(name: string) {
    const rows = await this.#table.read()
    if (!rows.ok) return rows
    const found = rows.value.find(({ value }) => value.name === name)
    if (found === undefined) {
      const names = rows.value.map(({ value }) => value.name)
      return err<UnknownToken>({ kind: 'unknown-token', names })
    }
    const otherAdministrator = rows.value.find(
      (row) => row !== found && isPermanentAdministrator(row),
    )
    if (otherAdministrator === undefined)
      return err<LastAdministrator>({ kind: 'last-administrator' })
    // If two administrators revoke each other's tokens concurrently, only one may succeed.
    const preconditions = [found, otherAdministrator].map(unchanged)
    return ok({ found, rows: rows.value, preconditions })
  }

  async #createAdministrator(
    text: string,
    preconditions: readonly ControlPrecondition[],
  ): Promise<string | undefined> {
    const sha256 = digestOf(text)
    const value = formatToken({ name: ADMIN, role: 'admin', createdMs: Date.now(), sha256 })
    const operations = [{ kind: 'put' as const, key: TOKEN_PREFIX + ADMIN, value }]
    const isWritten = await this.#table.writeWhenAvailable(operations, preconditions)
    return isWritten ? text : undefined
  }
}

/**
 * Reports whether the token is an administrator token without expiry. One must always exist, so
 * that neither an expiry nor an identity provider can lock everybody out.
 */
function isPermanentAdministrator({ value }: Row<TokenRecord>): boolean {
  return value.role === 'admin' && value.expiresMs === undefined
}

function isCreatedWith({ name, createdBy, createdMs = 0 }: Token, creator: Token): boolean {
  return (
    name !== creator.name && createdBy === creator.name && createdMs >= (creator.createdMs ?? 0)
  )
}

function unchanged({ key, revision }: Row<TokenRecord>): ControlPrecondition {
  return { key, revision }
}

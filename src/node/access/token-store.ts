import type { Token } from '../../api-types/tokens.ts'
import type { ControlPrecondition, Unavailable } from '../../base/port.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { CONTENDED, retryOnConflict } from '../../base/retry-on-conflict.ts'
import { type ControlAccess, ControlTable, type NoAnswer, type Row } from './control-table.ts'
import { digestOf } from './credential.ts'
import { formatToken, makeTokenText, parseToken, type TokenRecord } from './token.ts'

const PREFIX = 'tokens/'
const ADMIN = 'admin'

export type NameTaken = { readonly kind: 'name-taken' }

/** `names` are the existing ones. */
export type UnknownToken = { readonly kind: 'unknown-token'; readonly names: readonly string[] }

/** Without this token nobody could make further tokens. */
export type LastAdministrator = { readonly kind: 'last-administrator' }

/** The tokens of the cluster, in the control state. Personal tokens are kept with their users. */
export class TokenStore {
  /** The tokens that were read last. */
  all: readonly TokenRecord[] = []
  readonly #table: ControlTable<TokenRecord>

  /** `onChange` gets all tokens, first when the control state answers. */
  constructor(access: ControlAccess, onChange: (tokens: readonly TokenRecord[]) => void) {
    this.#table = new ControlTable({
      access,
      prefix: PREFIX,
      parse: parseToken,
      onChange: (rows) => {
        this.all = rows.map(({ value }) => value)
        onChange(this.all)
      },
    })
  }

  /** Resolves when the tokens are known. */
  open(): Promise<void> {
    return this.#table.open()
  }

  close(): void {
    this.#table.close()
  }

  /**
   * Makes the administrator's token when the cluster has no administrator yet, and returns its
   * text, which has to be shown now. If several nodes do so at the same time, one succeeds.
   */
  async claim(text = makeTokenText()): Promise<string | undefined> {
    if ((await this.#table.load()).some(isPermanentAdministrator)) return undefined
    return this.#makeAdministrator(text, [{ key: PREFIX + ADMIN, revision: 'absent' }])
  }

  /** Whether `text` is one of the tokens. */
  async has(text: string): Promise<boolean> {
    const sha256 = digestOf(text)
    return (await this.#table.load()).some(({ value }) => value.sha256 === sha256)
  }

  /** Replaces the administrator's token by a new one; the old one becomes invalid. */
  renew(): Promise<string | undefined> {
    return this.#makeAdministrator(makeTokenText(), [])
  }

  /** All tokens, ascending by name. */
  async list(): Promise<Result<readonly TokenRecord[], Unavailable>> {
    const rows = await this.#table.read()
    return rows.ok ? ok(rows.value.map(({ value }) => value)) : rows
  }

  /** Makes a token, which this node accepts when it resolves. Its text has to be shown now. */
  async create(
    fields: Token,
    passwordHash?: string,
  ): Promise<Result<Token & { readonly token: string }, NameTaken | NoAnswer>> {
    const text = makeTokenText()
    const token = { ...fields, createdMs: Date.now() }
    const key = PREFIX + token.name
    const value = formatToken({ ...token, sha256: digestOf(text), passwordHash })
    const written = await this.#table.write(
      [{ kind: 'put', key, value }],
      [{ key, revision: 'absent' }],
    )
    if (written.ok) return ok({ ...token, token: text })
    return err(written.error.kind === 'conflict' ? { kind: 'name-taken' } : written.error)
  }

  /** Makes the token invalid: on this node when it resolves, on others when they learn of it. */
  async revoke(
    name: string,
  ): Promise<Result<TokenRecord, UnknownToken | LastAdministrator | NoAnswer>> {
    return retryOnConflict(CONTENDED, async () => {
      const rows = await this.#table.read()
      if (!rows.ok) return rows
      const found = rows.value.find(({ value }) => value.name === name)
      if (found === undefined) {
        return err({ kind: 'unknown-token', names: rows.value.map(({ value }) => value.name) })
      }
      const administrator = rows.value.find((row) => row !== found && isPermanentAdministrator(row))
      if (administrator === undefined) return err({ kind: 'last-administrator' })
      // Two administrators who revoke each other's token at once must not both succeed.
      const preconditions = [found, administrator].map(({ key, revision }) => ({ key, revision }))
      const written = await this.#table.write([{ kind: 'delete', key: found.key }], preconditions)
      if (written.ok) return ok(found.value)
      return written.error.kind === 'conflict' ? 'conflict' : err(written.error)
    })
  }

  async #makeAdministrator(
    text: string,
    preconditions: readonly ControlPrecondition[],
  ): Promise<string | undefined> {
    const sha256 = digestOf(text)
    const value = formatToken({ name: ADMIN, role: 'admin', createdMs: Date.now(), sha256 })
    const operations = [{ kind: 'put' as const, key: PREFIX + ADMIN, value }]
    return (await this.#table.writeWhenAvailable(operations, preconditions)) ? text : undefined
  }
}

/** There must always be one, so that neither time nor an identity provider locks everybody out. */
function isPermanentAdministrator({ value }: Row<TokenRecord>): boolean {
  return value.role === 'admin' && value.expiresMs === undefined
}

import type { ServiceView } from 'aether/slice'
import { sha256Hex } from '../base/hash.ts'
import type { TokenCheck } from '../slice/service/index.ts'
import type { Unchecked, User } from './redis/index.ts'

/** Authenticates Redis clients, and determines which blueprint's caches they may use. */
export class Users {
  readonly #isOpen: boolean
  readonly #tokens: TokenCheck
  readonly #ownPasswordSha256: string | undefined
  #blueprints: readonly string[] = []

  /**
   * Creates the authenticator. With `isOpen`, clients on this machine may use the default databases
   * without a token. `ownPassword` lets this process log in to itself on behalf of any blueprint.
   */
  constructor(isOpen: boolean, tokens: TokenCheck, ownPassword?: string) {
    this.#ownPasswordSha256 = ownPassword && sha256Hex(ownPassword)
    this.#isOpen = isOpen
    this.#tokens = tokens
  }

  use(view: ServiceView): void {
    this.#tokens.use(view)
    this.#blueprints = Object.keys(view.blueprints)
  }

  anonymous(address: string): User | undefined {
    const isLoopback = LOOPBACK_ADDRESS.test(address)
    return this.#isOpen && isLoopback ? { name: 'anonymous', space: DEFAULT_SPACE } : undefined
  }

  /**
   * Authenticates a user. Administrators select the blueprint with the username; other tokens are
   * bound to a blueprint. Returns an error message if the login is denied, and `Unchecked` if the
   * token cannot be checked at the moment.
   */
  find(name: string, token: string): User | Unchecked | string {
    if (sha256Hex(token) === this.#ownPasswordSha256) {
      return { name: `calls of ${name}`, space: name }
    }
    const checked = this.#tokens.check(token)
    if (!checked.ok) {
      const refusal = checked.error
      if (refusal.kind === 'unknown') return TOKEN_REQUIRED
      if (refusal.kind === 'expired') return refusal.detail
      return refusal
    }
    const holder = checked.value
    const space = holder.kind === 'administrator' ? name : holder.blueprint
    if (name !== DEFAULT_SPACE && name !== space) {
      return `This token is for the blueprint '${space}': use that name as the username, or omit the username.`
    }
    if (holder.kind === 'application') {
      // Instances of a deleted blueprint may finish their requests, until another one has its name.
      const isRevoked = () => this.#blueprints.includes(space) && holder.isRevoked()
      return { name: `instance of ${space}`, space, isRevoked }
    }
    if (space !== DEFAULT_SPACE && !this.#blueprints.includes(space)) {
      const blueprintNames = this.#blueprints.join(', ')
      const hint = holder.kind === 'administrator' ? `; available: ${blueprintNames}` : ''
      return `Invalid username '${space}': expected the name of a blueprint that sets requires = ["caching"]${hint}.`
    }
    return { name: holder.name, space, isRevoked: holder.isRevoked }
  }
}

/**
 * Namespace of the databases that belong to no blueprint. It is also the username of a client that
 * sends only a password.
 */
export const DEFAULT_SPACE = 'default'

/** An address in 127.0.0.0/8, which may be mapped to IPv6, or `::1`. */
const LOOPBACK_ADDRESS = /^(::ffff:)?127\.|^::1$/

const TOKEN_REQUIRED =
  'The password must be an administrator token or a token with the release role (aether token create). ' +
  'A release token is created for a blueprint: use the name of that blueprint as the username.'

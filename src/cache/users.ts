import type { ServiceView } from 'aether/slice'
import { sha256Hex } from '../base/hash.ts'
import type { TokenCheck } from '../slice/service/index.ts'
import type { Unchecked, User } from './redis/index.ts'

/** The tokens that may use caches, and which ones. */
export class Users {
  readonly #isOpen: boolean
  readonly #tokens: TokenCheck
  readonly #ownPasswordSha256: string | undefined
  #blueprints: readonly string[] = []

  /**
   * Where it is open, everybody on this machine may use the databases that belong to no blueprint.
   * With `ownPassword`, this process logs in to itself on behalf of any blueprint.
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
    const isNear = /^(::ffff:)?127\.|^::1$/.test(address)
    return this.#isOpen && isNear ? { name: 'anonymous', space: NOBODY } : undefined
  }

  /** An administrator names the blueprint as the user; others have one. A text says why not. */
  find(name: string, token: string): User | Unchecked | string {
    if (sha256Hex(token) === this.#ownPasswordSha256)
      return { name: `calls of ${name}`, space: name }
    const checked = this.#tokens.check(token)
    if (!checked.ok) {
      const refusal = checked.error
      if (refusal.kind === 'unknown') return WANTS_TOKEN
      return refusal.kind === 'expired' ? refusal.detail : refusal
    }
    const holder = checked.value
    const space = holder.kind === 'administrator' ? name : holder.blueprint
    if (name !== NOBODY && name !== space) {
      return `This token is for the blueprint '${space}': use that name as the username, or omit the username.`
    }
    // Instances of a deleted blueprint finish their requests.
    if (holder.kind === 'application') return { name: `instance of ${space}`, space }
    if (space !== NOBODY && !this.#blueprints.includes(space)) {
      const all = this.#blueprints.join(', ')
      const others = holder.kind === 'administrator' ? `; available: ${all}` : ''
      return `Invalid username '${space}': expected the name of a blueprint that sets requires = ["caching"]${others}.`
    }
    return { name: holder.name, space, isRevoked: holder.isRevoked }
  }
}

/** What has these databases in the place of a blueprint; none can have this name. */
export const NOBODY = 'default'

const WANTS_TOKEN =
  'The password must be an administrator token or a token with the release role (aether token create). ' +
  'A release token is created for a blueprint: use the name of that blueprint as the username.'

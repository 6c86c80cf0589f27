import { hash } from 'node:crypto'
import { utf8 } from '../base/bytes.ts'
import type { CacheServiceConfig, KnownToken } from './control/service-config.ts'
import type { User } from './redis/index.ts'

/** The tokens that may use caches, and which ones. */
export class Users {
  readonly #isOpen: boolean
  readonly #isOutdated: () => boolean
  #tokens: ReadonlyMap<string, KnownToken> = new Map()

  /**
   * Where it is open, everybody on this machine may use the databases that belong to no blueprint.
   */
  constructor(isOpen: boolean, isOutdated = () => false) {
    this.#isOutdated = isOutdated
    this.#isOpen = isOpen
  }

  use({ tokens }: Pick<CacheServiceConfig, 'tokens'>): void {
    this.#tokens = new Map(tokens.map((token) => [token.digest, token]))
  }

  anonymous(address: string): User | undefined {
    const isNear = /^(::ffff:)?127\.|^::1$/.test(address)
    return this.#isOpen && isNear ? { name: 'anonymous', space: NOBODY } : undefined
  }

  /** An administrator names the blueprint as the user; others have one. A text says why not. */
  find(name: string, token: string): User | string {
    // By a digest, so that the time reveals nothing about the tokens.
    const known = this.#tokens.get(hash('sha256', utf8(token), 'hex'))
    if (known === undefined) return WANTS_TOKEN
    const space = known.blueprint ?? name
    if (name !== NOBODY && name !== space) {
      return `This token is for the blueprint '${space}': give that as the user, or none.`
    }
    // Instances of a deleted blueprint finish their requests.
    if (known.isOfInstances) return { name: known.name, space }
    if (this.#isOutdated()) return 'The node is away, so tokens cannot be checked: use another one.'
    const blueprints = [...this.#tokens.values()].flatMap((it) =>
      it.isOfInstances ? (it.blueprint ?? []) : [],
    )
    if (space !== NOBODY && !blueprints.includes(space)) {
      const others = known.blueprint === undefined ? `; there are: ${blueprints.join(', ')}` : ''
      return `The user is a blueprint with requires = ["caching"], and '${space}' is none${others}.`
    }
    const isRevoked = () => !this.#tokens.has(known.digest) || this.#isOutdated()
    return { name: known.name, space, isRevoked }
  }
}

/** What has these databases in the place of a blueprint; none can have this name. */
export const NOBODY = 'default'

const WANTS_TOKEN =
  "The password is a token: an administrator's, or a release token for the blueprint " +
  'that is given as the user (aether token create).'

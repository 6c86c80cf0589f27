import type { ServiceView } from 'aether/slice'
import { ok } from '../base/result.ts'
import type { TokenCheck, TokenRefusal } from '../slice/service/index.ts'
import type { BrokerResult, Login } from './broker.ts'
import { refuse } from './refusal.ts'

/** Authenticates messaging clients, and determines which blueprint they may use. */
export class Logins {
  readonly #tokens: TokenCheck
  #blueprints: readonly string[] = []

  constructor(tokens: TokenCheck) {
    this.#tokens = tokens
  }

  use(view: ServiceView): void {
    this.#tokens.use(view)
    this.#blueprints = Object.keys(view.blueprints).sort()
  }

  /**
   * Checks a token and returns the login. For an administrator token, `user` selects the blueprint.
   * Any other token belongs to one blueprint, and `user` must be that blueprint or empty.
   */
  async login(user: string, token: string): Promise<BrokerResult<Login>> {
    let checked = this.#tokens.check(token)
    if (!checked.ok && checked.error.kind === 'unavailable' && checked.error.asked) {
      await checked.error.asked
      checked = this.#tokens.check(token)
    }
    if (!checked.ok) return refusalOf(checked.error)
    const holder = checked.value
    const blueprint = holder.kind === 'administrator' ? user : holder.blueprint
    if (user !== '' && user !== blueprint) {
      return refuse(
        'forbidden',
        `This token is for the blueprint '${blueprint}': use that name as the username.`,
      )
    }
    if (!this.#blueprints.includes(blueprint)) {
      const rule = `Invalid username '${blueprint}': expected the name of a blueprint with requires = ["messaging"]`
      const hint = holder.kind === 'administrator' ? `; available: ${this.#blueprints}` : ''
      return refuse('forbidden', `${rule}${hint}.`)
    }
    return ok({ blueprint, isRevoked: holder.isRevoked })
  }
}

function refusalOf(refusal: TokenRefusal): BrokerResult<never> {
  if (refusal.kind === 'unknown') return UNKNOWN_TOKEN
  return refuse(refusal.kind === 'expired' ? 'forbidden' : 'unavailable', refusal.detail)
}

const UNKNOWN_TOKEN = refuse(
  'forbidden',
  'The token is unknown, or has no permission to use messaging. Use one of: MESSAGING_TOKEN; ' +
    'a token with the release role for the blueprint; an administrator token.',
)

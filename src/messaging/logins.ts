import type { Feed } from 'aether/slice'
import { ok } from '../base/result.ts'
import type { Login, Outcome } from './broker.ts'
import { refuse } from './refusal.ts'

/** Longer than a restart of the node. Other nodes may have revoked tokens meanwhile. */
const AWAY_MS = 60_000

/** Which tokens open which blueprint's messages. */
export class Logins {
  readonly #feed: Feed
  #blueprints: readonly string[] = []
  /** Grows with each view, so that a login is checked again only after a change. */
  #generation = 0

  constructor(feed: Feed) {
    this.#feed = feed
  }

  /** Takes the blueprints that require the service, with each new view. */
  use(blueprints: readonly string[]): void {
    this.#blueprints = blueprints
    this.#generation++
  }

  /** An administrator names the blueprint as `user`; other tokens have one. */
  login(user: string, token: string): Outcome<Login> {
    const owner = this.#feed.identify(token)
    if (owner === undefined) return UNKNOWN_TOKEN
    const blueprint = owner.kind === 'administrator' ? user : owner.blueprint
    if (user !== '' && user !== blueprint) {
      return refuse(
        'forbidden',
        `This token is for the blueprint '${blueprint}': give that as user.`,
      )
    }
    const isOutdated = () => owner.kind !== 'application' && this.#feed.disconnectedMs > AWAY_MS
    if (isOutdated()) return refuse('unavailable', 'The node is away: use another one.')
    if (!this.#blueprints.includes(blueprint)) {
      const rule = `The user is a blueprint with requires = ["messaging"], and '${blueprint}' is none`
      const others = owner.kind === 'administrator' ? `; there are: ${this.#blueprints}` : ''
      return refuse('forbidden', `${rule}${others}.`)
    }
    let checked = this.#generation
    const isRevoked = () => {
      if (checked !== this.#generation && this.#feed.identify(token) === undefined) return true
      checked = this.#generation
      return isOutdated()
    }
    return ok({ blueprint, isRevoked })
  }
}

const UNKNOWN_TOKEN = refuse(
  'forbidden',
  "The token is unknown. Use MESSAGING_TOKEN, a release token of the blueprint, or an administrator's.",
)

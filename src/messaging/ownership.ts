/** Which process owns the topics of a blueprint, by one view of the cluster. */
import { hash } from 'node:crypto'
import type { ServiceStatus, ServiceView } from 'aether/slice'
import type { BlueprintSettings } from './broker.ts'
import { placementKeyOf, type Share, sharesOf } from './shares.ts'

/** The process on another node. */
export type Peer = Pick<ServiceStatus, 'features'> & {
  readonly address: string
  readonly boot: string
}

export class Ownership {
  readonly view: ServiceView
  readonly settings: ReadonlyMap<string, BlueprintSettings>
  readonly shares: readonly Share[]
  readonly malformedShares: ReturnType<typeof sharesOf>['malformed']
  readonly #boot: string
  readonly #holders = new Map<string, readonly ('here' | Peer | undefined)[]>()

  /** `boot` names this process. */
  constructor(view: ServiceView, boot: string) {
    this.view = view
    this.#boot = boot
    const blueprints = Object.entries(view.blueprints)
    this.settings = new Map(
      blueprints.map(([name, it]) => [name, it.settings as BlueprintSettings]),
    )
    const { shares, malformed } = sharesOf(this.settings)
    this.shares = shares
    this.malformedShares = malformed
  }

  /**
   * Undefined while there is none. A process whose node is away learns of no new placement, and
   * expects the next holder of the row to take over from it.
   */
  ownerOf(blueprint: string, isNodeAway: boolean): 'here' | Peer | undefined {
    if (this.view.isAlone) return 'here'
    const holders = this.#holders.get(blueprint) ?? this.#holdersOf(blueprint)
    this.#holders.set(blueprint, holders)
    return isNodeAway && holders[0] === 'here' ? holders[1] : holders[0]
  }

  #holdersOf(blueprint: string): ('here' | Peer | undefined)[] {
    const { rows = [], members: placed = [] } = this.view.placement ?? {}
    const digest = hash('sha256', placementKeyOf(blueprint, this.shares), 'hex')
    const row = rows[Number.parseInt(digest.slice(0, 8), 16) % rows.length] ?? ''
    return [...row].map((letter) => {
      const { node, boot } = placed[Number.parseInt(letter, 36)] ?? {}
      if (boot === this.#boot) return 'here'
      const { address, ...status } = this.view.members.find((it) => it.node === node)?.status ?? {}
      const isRunning = boot !== undefined && address !== undefined && status.boot === boot
      return isRunning ? { address, boot, features: status.features } : undefined
    })
  }
}

/** Determines from one cluster view which process owns a blueprint's topics. */
import type { ServiceView } from 'aether/slice'
import { holdersOf, type Peer, peerOf } from 'aether/slice/placement'
import type { BlueprintSettings } from './broker.ts'
import { parseShares, placementKeyOf, type Share } from './shares.ts'

export class Ownership {
  readonly view: ServiceView
  readonly settings: ReadonlyMap<string, BlueprintSettings>
  readonly shares: readonly Share[]
  readonly malformedShares: ReturnType<typeof parseShares>['malformed']
  readonly #boot: string
  readonly #holdersByBlueprint = new Map<string, readonly ('here' | Peer | undefined)[]>()

  /** `boot` is the boot id of this process. */
  constructor(view: ServiceView, boot: string) {
    this.view = view
    this.#boot = boot
    const blueprints = Object.entries(view.blueprints)
    this.settings = new Map(
      blueprints.map(([name, { settings }]) => [name, settings as BlueprintSettings]),
    )
    const { shares, malformed } = parseShares(this.settings)
    this.shares = shares
    this.malformedShares = malformed
  }

  /**
   * Returns a blueprint's owner, or undefined if it has none. While this process is disconnected
   * from its node, it gets no placement updates. It then assumes that the row's next holder has
   * taken over each blueprint that it owned.
   */
  ownerOf(blueprint: string, isNodeDisconnected: boolean): 'here' | Peer | undefined {
    if (this.view.isAlone) return 'here'
    const holders = this.#holdersByBlueprint.get(blueprint) ?? this.#holdersOf(blueprint)
    this.#holdersByBlueprint.set(blueprint, holders)
    return isNodeDisconnected && holders[0] === 'here' ? holders[1] : holders[0]
  }

  #holdersOf(blueprint: string): ('here' | Peer | undefined)[] {
    const { placement } = this.view
    const holders = placement ? holdersOf(placement, placementKeyOf(blueprint, this.shares)) : []
    return holders.map((holder) =>
      holder.boot === this.#boot ? 'here' : peerOf(this.view, holder),
    )
  }
}

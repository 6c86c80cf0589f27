/** A client's exclusive right to load the value of a key. */
export type Claim = { readonly key: string; readonly owner: string; readonly endMs: number }

/** The claims of one cache. They end by themselves unless they are renewed. */
export class Claims {
  readonly #all = new Map<string, Claim>()

  /** The one who has a claim to the key. */
  ownerOf(key: string, nowMs: number): string | undefined {
    const claim = this.#all.get(key)
    return claim !== undefined && claim.endMs > nowMs ? claim.owner : undefined
  }

  /** Gives the key to an owner; at a time that has passed it is free. */
  set(claim: Claim, nowMs: number): void {
    this.#all.delete(claim.key)
    if (claim.endMs > nowMs) this.#all.set(claim.key, claim)
    // The oldest claims come first.
    for (const [key, { endMs }] of this.#all) {
      if (endMs > nowMs) return
      this.#all.delete(key)
    }
  }

  list(): Iterable<Claim> {
    return this.#all.values()
  }
}

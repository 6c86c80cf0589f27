/** A client's exclusive right to load the value of a key. */
export type Claim = { readonly key: string; readonly owner: string; readonly endMs: number }

/** The claims of one cache. A claim expires unless it is renewed. */
export class Claims {
  readonly #byKey = new Map<string, Claim>()

  /** Returns the owner of the key's claim, or undefined if there is no unexpired claim. */
  ownerOf(key: string, nowMs: number): string | undefined {
    const claim = this.#byKey.get(key)
    return claim !== undefined && claim.endMs > nowMs ? claim.owner : undefined
  }

  /** Sets or renews a claim. A claim whose `endMs` has passed releases the key. */
  set(claim: Claim, nowMs: number): void {
    this.#byKey.delete(claim.key)
    if (claim.endMs > nowMs) this.#byKey.set(claim.key, claim)
    // Remove expired claims. The map is in insertion order, so the oldest claims come first.
    for (const [key, { endMs }] of this.#byKey) {
      if (endMs > nowMs) return
      this.#byKey.delete(key)
    }
  }

  list(): Iterable<Claim> {
    return this.#byKey.values()
  }
}

/** Types for the part of `hashring` that Aether uses. The package ships without types. */
declare module 'hashring' {
  class HashRing {
    /** `hash` must return at least 16 bytes. Every four bytes become one point on the ring. */
    constructor(servers: readonly string[], hash: (text: string) => Uint8Array)
    /** Returns the first `size` distinct servers on the ring, starting at the position of `key`. */
    range(key: string, size: number): string[]
  }
  export = HashRing
}

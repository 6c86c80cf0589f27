import { Caches } from '../../../src/cache/caches.ts'
import { reportOf } from '../../../src/cache/control/administration.ts'
import { configOf } from '../../../src/cache/control/service-config.ts'
import { OPEN_COMMANDS } from '../../../src/cache/redis/commands/open.ts'

const spanOf = (text) => ({ bytes: Buffer.from(text), start: 0, end: text.length })

/** The cache `shop/orders` in the real engine, without sockets and replicas. */
export class SimulatedCache {
  #caches = new Caches({ bytesMax: 2 ** 24, nowMs: 1, seed: [1, 2] })

  /** Takes the blueprints of the service's feed. */
  use(blueprints) {
    const { declared, revisions } = configOf({ blueprints, isAlone: true })
    this.#caches.declare(declared, revisions)
    for (const cache of this.#caches.list()) this.#caches.applySettings(cache)
  }

  /** Opens the cache as a slice does. Returns the error, if any. */
  open(options, slice, digest) {
    const args = ['aether.open', 'orders', JSON.stringify(options), slice, digest]
    return OPEN_COMMANDS['aether.open'].run({
      space: 'shop',
      nowMs: 1,
      service: { caches: this.#caches },
      arg: (at) => spanOf(args[at]),
      reply: { error: (text) => text, raw: () => undefined },
    })
  }

  put(key) {
    const cache = this.#caches.open('shop/orders')
    cache.put(spanOf(key), spanOf('true'), 0, cache.expiryFrom(1))
  }

  stats() {
    const { entries, settings } = reportOf(this.#caches.open('shop/orders'))
    return { entries, settings }
  }
}

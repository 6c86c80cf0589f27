import { RouteMatcher } from './route-matcher.js'

/** @import { RouteKey } from './internal.js' */
/** @import { Route } from './route-types.js' */

/**
 * The routes of a running slice. `publish` takes the complete list to whoever sends requests, and
 * rejects when it is refused.
 */
export class RouteRegistry {
  #publish
  /** @type {readonly Route[]} */
  #routes = []
  /** What was published last. */
  #published = this.#routes
  /**
   * Undefined until `begin`.
   * @type {Promise<void> | undefined}
   */
  #publishing
  matcher = new RouteMatcher([])

  /** @param {(routes: readonly Route[]) => Promise<void>} publish */
  constructor(publish) {
    this.#publish = publish
  }

  get routes() {
    return this.#routes
  }

  /** @param {readonly Route[]} routes */
  async register(...routes) {
    const all = [...this.#routes, ...routes]
    const twice = all.find((it, at) => all.findIndex((other) => keyOf(it) === keyOf(other)) < at)
    if (twice !== undefined) throw new TypeError(`${routeName(twice)} is already registered`)
    this.#use(all)
    await this.#change()
  }

  /** @param {readonly RouteKey[]} routes */
  async unregister(...routes) {
    const keys = routes.map(keyOf)
    this.#use(this.#routes.filter((route) => !keys.includes(keyOf(route))))
    await this.#change()
  }

  /**
   * When the slice has started. What it has registered by then is published as one list, since each
   * list replaces the one before.
   */
  async begin() {
    this.#publishing = Promise.resolve()
    await this.#change()
  }

  /** Publishes the last list again, after the changes under way. */
  repeat() {
    return this.#inTurn(() => this.#publish(this.#published))
  }

  /** @param {readonly Route[]} routes */
  #use(routes) {
    this.#routes = routes
    this.matcher = new RouteMatcher(routes)
  }

  #change() {
    return this.#publishing && this.#inTurn(() => this.#publishAll())
  }

  /** @param {() => Promise<void>} publish */
  #inTurn(publish) {
    const publishing = /** @type {Promise<void>} */ (this.#publishing).then(publish)
    this.#publishing = publishing.catch(() => {})
    return publishing
  }

  async #publishAll() {
    const routes = this.#routes
    if (routes === this.#published) return
    try {
      await this.#publish(routes)
      this.#published = routes
    } catch (cause) {
      // Other changes go on without what is new here.
      const refused = routes.filter((route) => !this.#published.includes(route))
      this.#use(this.#routes.filter((route) => !refused.includes(route)))
      throw cause
    }
  }
}

/**
 * Equal for routes that take the same requests: the names of parameters make no difference.
 * @param {RouteKey} route
 */
export function keyOf({ method, host, path }) {
  return JSON.stringify([method, host, path.replace(/\{[^}]*\}/g, '{}')])
}

/** @param {RouteKey} route */
export function routeName({ method, host, path }) {
  return [method, `${host ?? ''}${path}`].filter(Boolean).join(' ')
}

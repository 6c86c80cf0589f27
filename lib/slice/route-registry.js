import { RouteMatcher } from './route-matcher.js'

/** @import { RouteKey } from './internal.js' */
/** @import { Route } from './route-types.js' */

/**
 * The routes of a running slice. `publish` sends the complete list to the component that routes
 * requests, and rejects if the list is not accepted.
 */
export class RouteRegistry {
  #publish
  /** @type {readonly Route[]} */
  #routes = []
  /** The last list that was published successfully. */
  #published = this.#routes
  /**
   * The end of the queue of publications. Undefined until `begin` is called.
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
    const keys = all.map(keyOf)
    const duplicate = all.find((route, index) => keys.indexOf(keyOf(route)) < index)
    if (duplicate !== undefined)
      throw new TypeError(`${routeName(duplicate)} is already registered`)
    this.#setRoutes(all)
    await this.#schedulePublish()
  }

  /** @param {readonly RouteKey[]} routes */
  async unregister(...routes) {
    const keys = routes.map(keyOf)
    this.#setRoutes(this.#routes.filter((route) => !keys.includes(keyOf(route))))
    await this.#schedulePublish()
  }

  /**
   * Starts publishing. Call it once the slice has started. The routes registered so far are
   * published together, since each list replaces the previous list.
   */
  async begin() {
    this.#publishing = Promise.resolve()
    await this.#schedulePublish()
  }

  /** Publishes the last list again, after the changes in progress. */
  repeat() {
    return this.#enqueue(() => this.#publish(this.#published))
  }

  /** @param {readonly Route[]} routes */
  #setRoutes(routes) {
    this.#routes = routes
    this.matcher = new RouteMatcher(routes)
  }

  #schedulePublish() {
    if (this.#publishing === undefined) return undefined
    return this.#enqueue(() => this.#publishAll())
  }

  /** @param {() => Promise<void>} publish */
  #enqueue(publish) {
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
      // Remove the new routes, so that later changes can succeed without them.
      const rejected = routes.filter((route) => !this.#published.includes(route))
      this.#setRoutes(this.#routes.filter((route) => !rejected.includes(route)))
      throw cause
    }
  }
}

/**
 * Returns a key that is equal for routes that match the same requests. It ignores parameter names.
 * @param {RouteKey} route
 */
export function keyOf({ method, host, path }) {
  return JSON.stringify([method, host, path.replace(/\{[^}]*\}/g, '{}')])
}

/** @param {RouteKey} route */
export function routeName({ method, host, path }) {
  return [method, `${host ?? ''}${path}`].filter(Boolean).join(' ')
}

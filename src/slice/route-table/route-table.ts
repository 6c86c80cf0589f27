/** The routing table that the router gets from its node. */
export type RouteTable = {
  readonly version: string
  readonly routes: readonly Route[]
  /** The secret by which routers of the cluster recognise each other. */
  readonly hop: string
}

export type Route = {
  /** Undefined: any. */
  readonly method?: string | undefined
  /**
   * A name in lower case; `*.shop.example` is every name that ends in `.shop.example`. Undefined:
   * any.
   */
  readonly host?: string | undefined
  /**
   * `/shop/*` is `/shop` and everything below it; without the star it is this path alone, with any
   * part for `{name}`.
   */
  readonly path: string
  readonly blueprint: string
  readonly slice: string
  /** Undefined: requests are passed on as they are. */
  readonly call?: RoutedCall | undefined
  /**
   * `registered`: instances have asked for these requests, and get their paths whole. A node of
   * version 0.2.0 does not say it.
   */
  readonly source?: 'blueprint' | 'registered' | undefined
  /** The program gets the whole path, with the part before `/*`. */
  readonly keepsPrefix?: true | undefined
  /** Redirects and cookie paths of the program are passed on unchanged. */
  readonly skipsRewrite?: true | undefined
  /** A cookie keeps each client on one instance. An older router ignores it. */
  readonly isSticky?: true | undefined
  /** How long a program may take from the end of the request to the beginning of its answer. */
  readonly timeoutMs?: number | undefined
  /** The largest body that is passed on. */
  readonly bodyBytesMax?: number | undefined
  readonly targets: readonly Target[]
  /**
   * Another version that gets a share of the requests, in percent. A router that does not know it
   * leaves it out.
   */
  readonly canary?: { readonly percent: number; readonly targets: readonly Target[] }
}

/**
 * The method that is called, with parameters from the path and the query; `body` is what the client
 * sends.
 */
export type RoutedCall = { readonly method: string; readonly parameters: readonly string[] }

export type Target =
  /** On this node. One that is leaving gets only what other routers still send here. */
  | { readonly instance: string; readonly port: number; readonly isLeaving: boolean }
  /** On another node, by way of its router. */
  | { readonly instance: string; readonly router: string }

/** The route of a request, with the prefix that is removed from the path. */
export type Match = { readonly route: Route; readonly prefix: string }

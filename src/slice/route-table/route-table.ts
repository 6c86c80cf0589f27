/** The routing table that the router gets from its node. */
export type RouteTable = {
  readonly version: string
  readonly routes: readonly Route[]
  /** The shared secret with which the cluster's routers authenticate each other. */
  readonly hop: string
  /** The host of the internal routes that each blueprint can call, by blueprint name. */
  readonly internalHosts?: Readonly<Record<string, string>> | undefined
  readonly hostBlueprints?: HostBlueprints | undefined
}

/**
 * For each host that belongs to an environment, the only blueprints whose less specific routes may
 * get its requests.
 */
export type HostBlueprints = readonly {
  readonly host: string
  readonly blueprints: readonly string[]
}[]

/** The feature that a router lists in its status when it listens for internal routes. */
export const INTERNAL_ROUTES_FEATURE = 'internal-routes'

export type Route = {
  /** The HTTP method, or undefined for any method. */
  readonly method?: string | undefined
  /**
   * A lowercase host name, or undefined for any host. `*.shop.example` matches every name that ends
   * in `.shop.example`. Internal routes have the host `internal:<environment>`.
   */
  readonly host?: string | undefined
  /**
   * The path pattern. `/shop/*` matches `/shop` and everything below it. Without `*`, the whole
   * path must match, and `{name}` matches any one segment.
   */
  readonly path: string
  readonly blueprint: string
  readonly slice: string
  /** The method call that requests are converted to. If undefined, they are forwarded unchanged. */
  readonly call?: RoutedCall | undefined
  /**
   * Where the route is declared. Instances add `registered` routes at run time, and receive their
   * full paths.
   */
  readonly source?: 'blueprint' | 'registered' | undefined
  /** The program receives the full path, including the prefix before `/*`. */
  readonly keepsPrefix?: true | undefined
  /** The program's redirects and cookie paths are not rewritten. */
  readonly skipsRewrite?: true | undefined
  /** A cookie pins each client to one instance. */
  readonly isSticky?: true | undefined
  /** The program's `metrics` paths, which this route does not publish. */
  readonly metricsPaths?: readonly string[] | undefined
  /** Time limit from the end of the request to the start of the program's response. */
  readonly timeoutMs?: number | undefined
  /** Size limit of the request body. */
  readonly bodyBytesMax?: number | undefined
  readonly targets: readonly Target[]
  /**
   * A second version that receives a percentage of the requests.
   */
  readonly canary?: { readonly percent: number; readonly targets: readonly Target[] }
}

/**
 * The method that a route calls. Its parameters come from the path and the query, except for
 * `body`, which is the request body.
 */
export type RoutedCall = { readonly method: string; readonly parameters: readonly string[] }

export type Target =
  /**
   * An instance on this node. While leaving, it gets a request only as a last resort, such as one
   * that another router still forwards to this node.
   */
  | { readonly instance: string; readonly port: number; readonly isLeaving: boolean }
  /** An instance on another node, reached through that node's router. */
  | { readonly instance: string; readonly router: string }

/** The route of a request, with the prefix that is removed from the path. */
export type Match = { readonly route: Route; readonly prefix: string }

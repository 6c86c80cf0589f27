import type { Duration, Schema } from './index-types.js'

export type RouteBuilders = {
  readonly [Method in 'get' | 'head' | 'post' | 'put' | 'patch' | 'delete' | 'options']: AddRoute
} & {
  /** Defines a route for any method. */
  readonly all: AddRoute
}

type AddRoute = {
  <const Path extends string>(path: Path, handler: Handler<RouteInput<Path, object>>): Route
  <const Path extends string, const Options extends RouteOptions>(
    path: Path,
    options: Options,
    handler: Handler<RouteInput<Path, Options>>,
  ): Route
}

/**
 * A request handler. Its result is sent as JSON, `undefined` as 204, and a `Response` unchanged. To
 * return an error, throw an `HttpError` or a `CallError`. The details of other errors are hidden
 * from the client.
 */
export type Handler<Input> = (input: Input) => unknown

/**
 * The options of a route, mostly schemas for parts of the request. A part without a schema is
 * available only through `request`. Values are strings, so use `z.coerce.number()` for numbers.
 */
export type RouteOptions = {
  /** The schema of the path's `{name}` parameters. Without it, they are strings. */
  readonly params?: Schema
  /** The schema of the query. A repeated parameter is an array. */
  readonly query?: Schema
  /** The schema of the headers, with lowercase names. */
  readonly headers?: Schema
  readonly cookies?: Schema
  /** The schema of the JSON body. */
  readonly body?: Schema
  /** Limits the route to requests for this host. */
  readonly host?: string
  /** The time after which the client gets a 504. */
  readonly timeout?: Duration
  /**
   * The body size limit, such as `'1MB'`. The default is 4 MB with a body schema, and unlimited
   * without.
   */
  readonly maxBody?: number | string
}

export type RouteInput<Path extends string, Options> = {
  /** The raw request, for the parts without a schema. Its body can be streamed. */
  readonly request: Request
  readonly params: Options extends { readonly params: Schema<unknown, infer Checked> }
    ? Checked
    : { readonly [Name in NameIn<Path>]: string }
} & {
  readonly [Part in keyof Options &
    ('query' | 'headers' | 'cookies' | 'body')]: Options[Part] extends Schema<
    unknown,
    infer Checked
  >
    ? Checked
    : never
}

/** The parameter names in a path: `{id}`, `:id`, and `*` for the rest. */
type NameIn<Path extends string> = Path extends `${infer Part}/${infer Rest}`
  ? NameIn<Part> | NameIn<Rest>
  : Path extends `{${infer Name}}` | `:${infer Name}`
    ? Name
    : Path extends '*'
      ? '*'
      : never

/** A route in the normalized form that the platform uses. */
export type Route = {
  /** The HTTP method, or undefined for any method. */
  readonly method: string | undefined
  /** The path pattern. Parameters are written as `{name}`, even if they were given as `:name`. */
  readonly path: string
  readonly host: string | undefined
  readonly timeoutMs: number | undefined
  readonly bodyBytesMax: number | undefined
  /** Handles a request. Rejects with errors that are not meant for the client. */
  answer(request: Request, params: Readonly<Record<string, string>>): Promise<Response>
}

export type HttpRoutes = {
  /**
   * Routes requests to this instance. The blueprint must require `http-routing`. Routes registered
   * during `start` become active when it resolves, and the start fails if another slice has one of
   * them. Later calls resolve when the routes are active, or reject with a `CallError`.
   */
  register(...routes: readonly Route[]): Promise<void>
  /** Removes routes, identified by method, host and path. */
  unregister(...routes: readonly Pick<Route, 'method' | 'host' | 'path'>[]): Promise<void>
}

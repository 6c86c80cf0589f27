import type { Duration, Schema } from './index-types.js'

export type RouteBuilders = {
  readonly [Method in 'get' | 'head' | 'post' | 'put' | 'patch' | 'delete' | 'options']: AddRoute
} & {
  /** For any method. */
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
 * What it returns is sent as JSON, `undefined` as 204, and a `Response` as it is. To refuse, throw
 * an `HttpError` or a `CallError`; of other errors the client learns only that there was one.
 */
export type Handler<Input> = (input: Input) => unknown

/**
 * Schemas for parts of the request. Without one the part is in `request` alone. Texts stay texts:
 * `z.coerce.number()` makes numbers of them.
 */
export type RouteOptions = {
  /** The `{name}` parts of the path; texts if absent. */
  readonly params?: Schema
  /** What is given several times is a list. */
  readonly query?: Schema
  /** By their names in lowercase. */
  readonly headers?: Schema
  readonly cookies?: Schema
  /** JSON. */
  readonly body?: Schema
  /** Only requests to this host. */
  readonly host?: string
  /** When the client gets a 504. */
  readonly timeout?: Duration
  /** Such as `'1MB'`: 4 MB if absent for a body with a schema, no limit for others. */
  readonly maxBody?: number | string
}

export type RouteInput<Path extends string, Options> = {
  /** The request itself, for all that has no schema: a body can be read from it as it comes. */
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

/** `{id}`, `:id`, and `*` for the rest. */
type NameIn<Path extends string> = Path extends `${infer Part}/${infer Rest}`
  ? NameIn<Part> | NameIn<Rest>
  : Path extends `{${infer Name}}` | `:${infer Name}`
    ? Name
    : Path extends '*'
      ? '*'
      : never

/** As the platform sees it. */
export type Route = {
  /** Undefined: any. */
  readonly method: string | undefined
  /** With `{name}` for one part, also where it was written as `:name`. */
  readonly path: string
  readonly host: string | undefined
  readonly timeoutMs: number | undefined
  readonly bodyBytesMax: number | undefined
  /** Rejects with errors that are not for the client. */
  answer(request: Request, params: Readonly<Record<string, string>>): Promise<Response>
}

export type HttpRoutes = {
  /**
   * Routes requests to this slice; the blueprint requires `http-routing`. Those of `start` count
   * from when it has resolved, and it fails when another slice has one of them. Later this resolves
   * when they count, and rejects with a `CallError`.
   */
  register(...routes: readonly Route[]): Promise<void>
  /** Takes routes back, by their method, host and path. */
  unregister(...routes: readonly Pick<Route, 'method' | 'host' | 'path'>[]): Promise<void>
}

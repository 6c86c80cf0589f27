import type { Autoscaling } from './autoscaling.ts'

/** A slice as declared in a blueprint. */
export type SliceSpec = {
  /**
   * Name by which routes and other slices refer to the slice. Derived from the artifactId unless
   * `isNamed` is set.
   */
  readonly name: string
  /** Whether the slice's key in `[slices]` is its name instead of its coordinates. */
  readonly isNamed?: true | undefined
  /** The coordinates as written in the blueprint; see `parseSliceArtifact`. */
  readonly artifact: string
  /** Instance count. Equals `autoscaling.min` for an autoscaled slice. */
  readonly instances: number
  /** Autoscaling settings. Not part of the build digest. */
  readonly autoscaling?: Autoscaling | undefined
  /** Memory limit per instance, including its child processes. */
  readonly memoryBytes: number
  /**
   * Health check path, which returns 2xx or 3xx when the instance is ready. If undefined, the
   * instance is healthy when it accepts connections.
   */
  readonly health?: string | undefined
  /**
   * Where instances serve Prometheus metrics. `port` is an entry of `ports`, or undefined for the
   * main port. Not part of the build digest.
   */
  readonly metrics?: { readonly path: string; readonly port?: string | undefined } | undefined
  readonly startTimeoutMs: number
  /** Time from SIGTERM to SIGKILL. Defaults to `DEFAULT_STOP_TIMEOUT_MS`. */
  readonly stopTimeoutMs?: number | undefined
  /**
   * The blueprint's `route_host`. It is part of the build digest, because registered routes belong
   * to a build.
   */
  readonly routeHost?: string | undefined
  /** Java version to run on. If undefined, one is chosen when the blueprint is applied. */
  readonly java?: number | undefined
  /** Source of a thin jar's dependencies: `pom`, or the path of a dependency list in the jar. */
  readonly classpath?: string | undefined
  /** Environment variables. A value `secret:<name>` is replaced with that secret. */
  readonly env: Readonly<Record<string, string>>
  readonly args: readonly string[]
  /** Configuration passed to a JavaScript or Java slice. */
  readonly config: Readonly<Record<string, unknown>>
  /**
   * Whether `config` contains `secret:<name>` references. Revisions from 0.3.0 or earlier treat
   * these as plain text.
   */
  readonly hasConfigSecrets?: true | undefined
  /**
   * Files to write, by path relative to the working directory. Each value is the file's text or
   * `secret:<name>`.
   */
  readonly files?: Readonly<Record<string, string>> | undefined
  /** Names of the additional ports that each instance gets. */
  readonly ports?: readonly string[] | undefined
  /** The entry of `ports` on which the health check runs. */
  readonly healthPort?: string | undefined
  /**
   * Whether the program is a worker, which does not listen on PORT. Without a health check on
   * another port, it is healthy while it runs.
   */
  readonly isWorker?: true | undefined
  readonly isSingleton: boolean
  /** Whether each instance gets a persistent directory on its node. */
  readonly hasData: boolean
  /** Whether backups leave those directories out. Not part of the build digest. */
  readonly skipsBackup?: true | undefined
  /**
   * Sticky sessions: the router keeps each client on one instance. Not part of the build digest.
   */
  readonly isSticky?: true | undefined
}

/** Default grace period. It can be short, since an instance is drained before it gets SIGTERM. */
export const DEFAULT_STOP_TIMEOUT_MS = 10_000

/** Returns the slice's key in `[slices]`. */
export function keyOf({ name, artifact, isNamed }: SliceSpec): string {
  return isNamed ? name : artifact
}

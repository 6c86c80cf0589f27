import type { Autoscaling } from './autoscaling.ts'

/** A slice as a blueprint wants it. */
export type SliceSpec = {
  /** Routes and other slices use it. Derived from the artifactId unless `isNamed` is set. */
  readonly name: string
  /** The slice's key in `[slices]` is its name instead of its coordinates. */
  readonly isNamed?: true | undefined
  /** The coordinates as they were written; see `parseSliceArtifact`. */
  readonly artifact: string
  /** With `autoscaling`, its `min`. */
  readonly instances: number
  /** Not part of the build. */
  readonly autoscaling?: Autoscaling | undefined
  /** The memory limit of one instance with all its child processes. */
  readonly memoryBytes: number
  /**
   * A path that answers with 2xx or 3xx when the instance can take requests; undefined: when it
   * accepts connections.
   */
  readonly health?: string | undefined
  readonly startTimeoutMs: number
  /** From SIGTERM to SIGKILL; `DEFAULT_STOP_TIMEOUT_MS` if undefined. */
  readonly stopTimeoutMs?: number | undefined
  /** The blueprint's `route_host`. Registered routes belong to a build, so their host does too. */
  readonly routeHost?: string | undefined
  /** The version of Java to run it on; the newest if undefined. */
  readonly java?: number | undefined
  /** Where a thin jar's dependencies are named: `pom`, or the path of a list in the jar. */
  readonly classpath?: string | undefined
  /** A value `secret:<name>` is replaced by the secret of that name. */
  readonly env: Readonly<Record<string, string>>
  readonly args: readonly string[]
  /** The configuration that a slice in JavaScript or Java gets. */
  readonly config: Readonly<Record<string, unknown>>
  /** `config` has texts `secret:<name>`. In a revision of 0.3.0 or before, they are plain text. */
  readonly hasConfigSecrets?: true | undefined
  /** By path below the working directory, the text of a file or `secret:<name>`. */
  readonly files?: Readonly<Record<string, string>> | undefined
  /** The names of further ports that each instance gets. */
  readonly ports?: readonly string[] | undefined
  /** The one of `ports` on which `health` is asked. */
  readonly healthPort?: string | undefined
  /** The program does not listen on PORT, and is healthy while it runs. */
  readonly isWorker?: true | undefined
  readonly isSingleton: boolean
  /** Each instance gets a directory on its node that outlives it. */
  readonly hasData: boolean
  /** Sticky sessions: the router keeps each client on one instance. Not part of the build. */
  readonly isSticky?: true | undefined
}

/** Routed requests have already finished when an instance gets SIGTERM. */
export const DEFAULT_STOP_TIMEOUT_MS = 10_000

/** Returns the slice's key in `[slices]`. */
export function keyOf({ name, artifact, isNamed }: SliceSpec): string {
  return isNamed ? name : artifact
}

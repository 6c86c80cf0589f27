/**
 * What a node and its runner say to each other: JSON, one message a line, over a Unix socket. The
 * two may be of different releases, since a runner goes on while its node is updated. So a message
 * carries all that it needs, unknown fields and kinds are ignored, and a field that is added later
 * has a meaning when it is missing.
 */

/** One program to keep running. Equal specs are the same instance. */
export type InstanceSpec = {
  /**
   * Parts of `[a-z0-9-]{1,63}` joined by dots, such as `shop.web.3`. Never given to anything else
   * later.
   */
  readonly id: string
  /**
   * A digest of all that matters to the program. Another one under the same id replaces the
   * instance: the old one ends first.
   */
  readonly revision: string
  /** An absolute path. */
  readonly command: string
  /** `{port}` becomes the number of its port, here and in `env`; `{port:admin}` one of `ports`. */
  readonly args: readonly string[]
  /** The complete environment: nothing is inherited. */
  readonly env: Readonly<Record<string, string>>
  /** The variables in which nothing is replaced. */
  readonly verbatimEnv?: readonly string[] | undefined
  readonly cwd: string
  /**
   * These files exist while the process runs. Older runners ignore these, `ports` and `isWorker`.
   */
  readonly files?: readonly InstanceFile[] | undefined
  /** The names of further ports. */
  readonly ports?: readonly string[] | undefined
  /** The program does not listen on its port, and is healthy while it runs. */
  readonly isWorker?: boolean | undefined
  /** The same, if it has opened no port after half of `startTimeoutMs`. */
  readonly mayBeWorker?: boolean | undefined
  /** The user to run as, only for a runner that is root; the runner's own user if absent. */
  readonly user?: { readonly uid: number; readonly gid: number } | undefined
  /**
   * Where it takes connections from outside, if it does: on sockets that it finds as its files from
   * 3 on; `LISTEN_FDS` is their number.
   */
  readonly listen?: ListenSpec | undefined
  /** The limit for the program and its children. Beyond it, it is killed. */
  readonly memoryBytes: number
  /**
   * A path for which it answers GET with 2xx or 3xx while it is well. Without one it is enough that
   * its port accepts connections.
   */
  readonly health?: string | undefined
  /** The one of `ports` on which `health` is asked. */
  readonly healthPort?: string | undefined
  /** An instance that is not healthy by then is killed, which counts as a crash. */
  readonly startTimeoutMs: number
  /** From SIGTERM to SIGKILL. */
  readonly graceMs: number
  /**
   * Ends when no node has said `alive` for so long, or `late` for it, 2 s later at the latest;
   * without this it never does. The last list counts, whatever the revision; for older runners, the
   * one with which the program was started.
   */
  readonly outlivesNodeMs?: number | undefined
}

/** A file below `cwd`. Unless its text is verbatim, it has the placeholders of `args`. */
type InstanceFile =
  | { readonly path: string; readonly text: string; readonly isVerbatim: boolean }
  | { readonly path: string; readonly base64: string }

/** The first free one of these ports. */
export type ListenSpec = {
  readonly host: string
  readonly ports: readonly number[]
  /** For a second socket, likewise. A runner of 0.2.0 opens none. */
  readonly tlsPorts?: readonly number[] | undefined
}

export type InstanceState =
  | 'starting'
  | 'healthy'
  | 'unhealthy'
  | 'stopping'
  /** Not running: it has crashed and starts again after a pause, or its node is away. */
  | 'waiting'
  /**
   * Crashes again and again. It is still tried every minute, and stays `failed` until it is
   * healthy. Also one that has settled on another port than its own.
   */
  | 'failed'

export type InstanceStatus = {
  readonly id: string
  readonly revision: string
  readonly state: InstanceState
  /** 0 before it has one. It keeps it over restarts while nobody else has taken it. */
  readonly port: number
  /** The instance's further ports, by their names. */
  readonly ports?: Readonly<Record<string, number>> | undefined
  /** The instance is healthy without listening on its port. */
  readonly isWorker?: boolean | undefined
  readonly pid?: number | undefined
  /** When its process was started last, in milliseconds since 1970. */
  readonly startedMs: number
  /** The restarts of this revision. */
  readonly restarts: number
  /** Unlike `reason`, this stays when the instance is healthy again. Older runners omit it. */
  readonly lastCrash?: { readonly atMs: number; readonly reason: string } | undefined
  /** For how long it had been healthy at its last passed health check. Older runners omit it. */
  readonly healthyMs?: number | undefined
  readonly memoryBytes: number
  readonly cpuMs: number
  /** Why it is not healthy, in words for its owner. */
  readonly reason?: string | undefined
}

export type NodeMessage =
  /** The complete list of instances; all others end. */
  | { readonly kind: 'run'; readonly instances: readonly InstanceSpec[] }
  /** The node is alive, and its last `run` is still valid as far as it knows. */
  | { readonly kind: 'alive' }
  | Late
  /** End all, then yourself. */
  | { readonly kind: 'quit' }

/**
 * Instead of `alive` while the others answer the node late or not at all. A majority has heard it
 * `agoMs` ago, which counts as an `alive` of that time for the instances `ids`. Older runners
 * ignore it.
 */
export type Late = {
  readonly kind: 'late'
  readonly agoMs: number
  readonly ids: readonly string[]
}

/**
 * Sent on each connection, after each change, once a second while anything runs, and every few
 * seconds in any case.
 */
export type RunnerMessage = {
  readonly kind: 'state'
  readonly instances: readonly InstanceStatus[]
}

/**
 * How often a node says that it is alive: several times within the shortest `outlivesNodeMs`, which
 * is 3 s.
 */
export const ALIVE_MS = 500

/** More than any list of specs: a longer line is no message of ours. */
export const MESSAGE_BYTES_MAX = 64 * 1_024 * 1_024

const ID = /^(?=.{1,200}$)[a-z0-9-]{1,63}(\.[a-z0-9-]{1,63})*$/

/** Ids name directories, so nothing else may pass for one. */
export function isInstanceId(id: unknown): id is string {
  return typeof id === 'string' && ID.test(id)
}

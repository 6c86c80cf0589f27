/**
 * The protocol between a node and its runner: one JSON message per line, over a Unix socket.
 *
 * A runner keeps running while its node is upgraded, so the two may be from different releases.
 * Therefore each message is self-contained, unknown fields and kinds are ignored, and every new
 * field must be optional.
 */

import type { User } from '../isolation/index.ts'

/** A program to keep running. Equal specs describe the same instance. */
export type InstanceSpec = {
  /** Dot-separated segments of `[a-z0-9-]{1,63}`, such as `shop.web.3`. */
  readonly id: string
  /**
   * Digest of everything that affects the program. A new revision with the same id replaces the
   * instance, after the old process has exited.
   */
  readonly revision: string
  /** Absolute path of the executable. */
  readonly command: string
  /**
   * Arguments. Here and in `env`, `{port}` expands to the main port, and `{port:admin}` to one of
   * `ports`.
   */
  readonly args: readonly string[]
  /** The complete environment: nothing is inherited. */
  readonly env: Readonly<Record<string, string>>
  /** Names of the variables in which placeholders are not expanded. */
  readonly verbatimEnv?: readonly string[] | undefined
  readonly cwd: string
  /** Files that exist while the process runs. */
  readonly files?: readonly InstanceFile[] | undefined
  /** Names of additional ports. */
  readonly ports?: readonly string[] | undefined
  /** Whether the program is a worker, which opens no port and is healthy while it runs. */
  readonly isWorker?: boolean | undefined
  /** Whether the program becomes a worker if it opens no port within half of `startTimeoutMs`. */
  readonly mayBeWorker?: boolean | undefined
  /** User to run as, which requires a runner that is root. Defaults to the runner's user. */
  readonly user?: { readonly uid: number; readonly gid: number } | undefined
  /**
   * User to run as in the runner's user namespace, and the directories that it is given before each
   * start. Runners before 0.12.0 ignore it, and run the program as their own user.
   */
  readonly isolation?:
    | { readonly uid: number; readonly gid: number; readonly directories: readonly string[] }
    | undefined
  /**
   * Address for external connections. The program inherits the sockets as file descriptors from 3
   * up, and `LISTEN_FDS` gives their count.
   */
  readonly listen?: ListenSpec | undefined
  /**
   * Memory limit for the program and its children. The program is killed if it exceeds the limit.
   */
  readonly memoryBytes: number
  /**
   * Health check path, for which GET must return 2xx or 3xx. Without it, the program is healthy if
   * its port accepts connections.
   */
  readonly health?: string | undefined
  /** Name of the port in `ports` that serves `health`. */
  readonly healthPort?: string | undefined
  /** Time limit for becoming healthy. After it the instance is killed, which counts as a crash. */
  readonly startTimeoutMs: number
  /** Time between SIGTERM and SIGKILL. */
  readonly graceMs: number
  /**
   * Lease duration. If no `alive` or `late` message renews the instance for this long, it exits
   * within 2 s. If omitted, the lease never expires. The value in the latest list applies, whatever
   * the revision.
   */
  readonly outlivesNodeMs?: number | undefined
  /**
   * Set for a task, which is never restarted. Without `mayStart`, the runner only keeps a task that
   * it already has.
   */
  readonly task?: { readonly mayStart: boolean } | undefined
}

/** Returns the user that an instance runs as, or undefined for the runner's own. */
export function userOf({ user, isolation }: InstanceSpec): User | undefined {
  return isolation ? { uid: isolation.uid, gid: isolation.gid, isInNamespace: true } : user
}

/** A file under `cwd`. Text that is not verbatim supports the same placeholders as `args`. */
type InstanceFile =
  | { readonly path: string; readonly text: string; readonly isVerbatim: boolean }
  | { readonly path: string; readonly base64: string }

/** A listening address. The runner binds the first free port in `ports`. */
export type ListenSpec = {
  readonly host: string
  readonly ports: readonly number[]
  /** Candidate ports for a second socket, for TLS. */
  readonly tlsPorts?: readonly number[] | undefined
  /** Port of a last socket, on 127.0.0.1. It is left out if the port is in use. */
  readonly loopbackPort?: number | undefined
  /**
   * Address of a socket for other nodes, on the first free port in `ports`. It follows the sockets
   * that `LISTEN_FDS` counts. The first runners of level 3 ignore it.
   */
  readonly peerHost?: string | undefined
}

export type InstanceState =
  | 'starting'
  | 'healthy'
  | 'unhealthy'
  | 'stopping'
  /** Not running: backing off after a crash, or stopped because its lease has expired. */
  | 'waiting'
  /**
   * Crashing repeatedly, or listening on the wrong port. The instance is still retried, with a
   * back-off of up to a minute.
   */
  | 'failed'

export type InstanceStatus = {
  readonly id: string
  readonly revision: string
  readonly state: InstanceState
  /** Main port, or 0 until one is assigned. It is kept across restarts if it is still free. */
  readonly port: number
  /** Additional ports, by name. */
  readonly ports?: Readonly<Record<string, number>> | undefined
  /** Whether the instance is healthy without listening on its port. */
  readonly isWorker?: boolean | undefined
  readonly pid?: number | undefined
  /** Start time of the latest process, in milliseconds since 1970. */
  readonly startedMs: number
  /** Number of restarts of this revision. */
  readonly restarts: number
  /** The latest crash. Unlike `reason`, it is kept after a recovery. */
  readonly lastCrash?: { readonly atMs: number; readonly reason: string } | undefined
  /** How long the instance had been healthy at its last passed check. */
  readonly healthyMs?: number | undefined
  readonly memoryBytes: number
  readonly cpuMs: number
  /** Human-readable reason why the instance is not healthy. */
  readonly reason?: string | undefined
  /** How a task has ended. It is reported, as `stopping`, until the task leaves the list. */
  readonly exit?: TaskExit | undefined
}

export type TaskExit = {
  /** The exit code, if the program has exited by itself. */
  readonly code?: number | undefined
  readonly reason: string
  /** Whether the task was interrupted by the loss of its node or runner. */
  readonly isUnknown?: boolean | undefined
  /** Whether the log differs from what the program wrote. */
  readonly isOutputIncomplete?: boolean | undefined
}

export type NodeMessage =
  /** The complete list of instances. The runner stops all others. */
  | { readonly kind: 'run'; readonly instances: readonly InstanceSpec[] }
  /** Heartbeat: the node is alive, and its last `run` list is still valid. */
  | { readonly kind: 'alive' }
  | LateHeartbeat
  /** Tells the runner to stop all instances and exit. */
  | { readonly kind: 'quit' }

/**
 * Sent instead of `alive` while other nodes respond late or not at all. A majority heard from the
 * node `agoMs` ago, which counts as an `alive` at that time for the instances in `ids`. Older
 * runners ignore this message.
 */
export type LateHeartbeat = {
  readonly kind: 'late'
  readonly agoMs: number
  readonly ids: readonly string[]
}

/**
 * The runner's status report. It is sent on connect, after each change, once a second while
 * instances run, and otherwise every few seconds.
 */
export type RunnerMessage = {
  readonly kind: 'state'
  readonly instances: readonly InstanceStatus[]
  /** Its `RUNNER_LEVEL`. Absent if the runner is too old to say. */
  readonly level?: number | undefined
}

/** The protocol level of this release's runner. Raise it for a feature that needs a new runner. */
export const RUNNER_LEVEL = 3

/**
 * Interval of a node's heartbeats. Several fit into the shortest `outlivesNodeMs`, which is a
 * singleton's 5 s.
 */
export const ALIVE_MS = 500

/** Message size limit, larger than any real list of specs. */
export const MESSAGE_BYTES_MAX = 64 * 1_024 * 1_024

const ID = /^(?=.{1,200}$)[a-z0-9-]{1,63}(\.[a-z0-9-]{1,63})*$/

/**
 * Reports whether `id` is a valid instance id. Ids become directory names, so they must be checked.
 */
export function isInstanceId(id: unknown): id is string {
  return typeof id === 'string' && ID.test(id)
}

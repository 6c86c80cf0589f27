import * as z from 'zod'
import { ControlFollower, type FollowerOptions } from '../../base/control-follower.ts'
import type { NodeId, RequestId } from '../../base/ids.ts'
import { parseJson } from '../../base/json.ts'
import type { ControlEntry, OutcomeUnknown, Unavailable } from '../../base/port.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { CONTENDED, retryOnConflict } from '../../base/retry-on-conflict.ts'
import { sleep } from '../../base/system-clock.driver.ts'

/**
 * Coordinates node restarts through the control state: any node writes a request, and the target
 * node reads it. Only one request exists at a time, until its node is back. A request contains the
 * boot id of the target process, so repeating it restarts the node only once.
 */
export class RestartRequests {
  /** Promise that resolves when this process should restart. */
  readonly granted: Promise<void>
  readonly #options: RestartOptions
  readonly #follower: ControlFollower
  readonly #grant: () => void
  #isReady = false

  constructor(options: RestartOptions) {
    const { promise, resolve } = Promise.withResolvers<void>()
    this.#options = options
    const { control, waitUntilAvailable } = options
    this.#follower = new ControlFollower({ control, waitUntilAvailable, sleep })
    this.granted = promise
    this.#grant = resolve
  }

  /**
   * Requests a restart of the process `boot` on `node`, one of the `members`, and resolves when the
   * request is committed. Fails if another member is restarting, or if the node would not start
   * again.
   */
  async request(
    node: NodeId,
    boot: string,
    members: readonly NodeId[],
  ): Promise<Result<void, OtherRestart | WouldNotStart | Unavailable | OutcomeUnknown>> {
    const { control, newRequestId, check } = this.#options
    let checked: Awaited<ReturnType<typeof check>> | undefined
    return retryOnConflict(CONTENDED, async () => {
      const found = await control.get(KEY)
      if (!found.ok) return found
      const pending = parseRequest(found.value)
      if (pending?.node === node && pending.boot === boot) return ok(undefined)
      const other = members.find((id) => id !== node && id === pending?.node)
      if (other !== undefined) return err({ kind: 'other-restart', node: other })
      checked ??= await check(node)
      if (!checked.ok) return checked
      const value = JSON.stringify({ format: FORMAT, node, boot })
      const written = await control.write([{ kind: 'put', key: KEY, value }], {
        preconditions: [{ key: KEY, revision: found.value?.revision ?? 'absent' }],
        requestId: newRequestId(),
      })
      if (written.ok) return ok(undefined)
      return written.error.kind === 'conflict' ? 'conflict' : err(written.error)
    })
  }

  /** Checks whether `node` would start again, without restarting it. */
  check(node: NodeId): StartupCheckResult {
    return this.#options.check(node)
  }

  /** Watches for restart requests until `close`. Resolves after the first read. */
  follow(): Promise<void> {
    return this.#follower.follow(KEY, () => this.#poll())
  }

  /** Reports whether this process was started by a restart request. */
  async wasRestartRequested(): Promise<boolean> {
    const { self, boot } = this.#options
    const read = await this.#follower.requestWithRetry((control) => control.get(KEY))
    const request = read?.ok ? parseRequest(read.value) : undefined
    return request?.node === self && request.boot !== boot
  }

  /** Marks this node as ready, and removes the request that restarted it. */
  async markReady(): Promise<void> {
    this.#isReady = true
    await this.#poll()
  }

  /** Stops watching for requests. */
  close(): void {
    this.#follower.close()
  }

  async #poll(): Promise<void> {
    const { self, boot } = this.#options
    const read = await this.#follower.requestWithRetry((control) => control.get(KEY))
    if (!read?.ok) return
    const request = parseRequest(read.value)
    if (read.value === undefined || request?.node !== self) return
    if (request.boot === boot) this.#grant()
    else if (this.#isReady) await this.#remove(read.value)
  }

  /** Removes the request, unless a newer request has replaced it. */
  async #remove({ revision }: ControlEntry): Promise<void> {
    const requestId = this.#options.newRequestId()
    const preconditions = [{ key: KEY, revision }]
    await this.#follower.requestWithRetry((control) =>
      control.write([{ kind: 'delete', key: KEY }], { preconditions, requestId }),
    )
  }
}

export type RestartOptions = Omit<FollowerOptions, 'sleep'> & {
  readonly self: NodeId
  /** Random boot id of this process. */
  readonly boot: string
  readonly newRequestId: () => RequestId
  /** Runs the startup check on a node, to find out whether it would start again. */
  readonly check: (node: NodeId) => StartupCheckResult
}

/**
 * Result of a startup check. `version` is the version that the node would run, if it reports one.
 */
export type StartupCheckResult = Promise<
  Result<
    { readonly isChecked: boolean; readonly version?: string | undefined },
    WouldNotStart | Unavailable
  >
>

export type WouldNotStart = { readonly kind: 'would-not-start'; readonly reason: string }

/** Error for a restart request while another `node` is still restarting. */
export type OtherRestart = { readonly kind: 'other-restart'; readonly node: NodeId }

const KEY = 'cluster/restart'

const FORMAT = 1

const RestartRequest = z.object({ format: z.literal(FORMAT), node: z.string(), boot: z.string() })

/** Returns the node that is restarting and not ready yet. `read` looks up a control key. */
export function restartingNode(
  read: (key: string) => ControlEntry | undefined,
): string | undefined {
  return parseRequest(read(KEY))?.node
}

/** Parses a restart request. Returns undefined if it is missing or has an unknown format. */
function parseRequest(entry: ControlEntry | undefined): z.infer<typeof RestartRequest> | undefined {
  return entry && RestartRequest.safeParse(parseJson(entry.value)).data
}

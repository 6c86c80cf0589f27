import * as z from 'zod'
import { ControlFollower, type FollowerOptions } from '../../base/control-follower.ts'
import type { NodeId, RequestId } from '../../base/ids.ts'
import { parseJson } from '../../base/json.ts'
import type { ControlEntry, OutcomeUnknown, Unavailable } from '../../base/port.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { CONTENDED, retryOnConflict } from '../../base/retry-on-conflict.ts'
import { sleep } from '../../base/system-clock.driver.ts'

/**
 * Requests to restart a node, as control state: any node writes one, and the node concerned reads
 * it. There is one at a time, until that node is back. It names the process by its boot, so that it
 * takes effect once, however often it is repeated.
 */
export class RestartRequests {
  /** Resolves when this process should restart. */
  readonly granted: Promise<void>
  readonly #options: RestartOptions
  readonly #follower: ControlFollower
  readonly #grant: () => void
  #isReady = false

  constructor(options: RestartOptions) {
    const { promise, resolve } = Promise.withResolvers<void>()
    this.#options = options
    this.#follower = new ControlFollower({ ...options, sleep })
    this.granted = promise
    this.#grant = resolve
  }

  /**
   * Asks the process `boot` of `node`, one of the `members`, to restart; ok when that is committed.
   * Refused while another member is restarting, and if the node would not come back.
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
      const pending = requestOf(found.value)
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

  /** Checks whether `node` would come back, without restarting it. */
  check(node: NodeId): CheckOutcome {
    return this.#options.check(node)
  }

  /** Reads the requests for this node until `close`; resolves when the earlier ones are known. */
  follow(): Promise<void> {
    return this.#follower.follow(KEY, () => this.#poll())
  }

  /** Whether this process replaces one that was asked to restart. */
  async isFulfilled(): Promise<boolean> {
    const { self, boot } = this.#options
    const read = await this.#follower.answer((control) => control.get(KEY))
    const request = read?.ok ? requestOf(read.value) : undefined
    return request?.node === self && request.boot !== boot
  }

  /** Call it when this node is ready: removes the request that has restarted it. */
  async ready(): Promise<void> {
    this.#isReady = true
    await this.#poll()
  }

  /** Stops following requests. */
  close(): void {
    this.#follower.close()
  }

  async #poll(): Promise<void> {
    const { self, boot } = this.#options
    const read = await this.#follower.answer((control) => control.get(KEY))
    if (!read?.ok) return
    const request = requestOf(read.value)
    if (read.value === undefined || request?.node !== self) return
    if (request.boot === boot) this.#grant()
    else if (this.#isReady) await this.#remove(read.value)
  }

  /** Removes only this request, not a newer one. */
  async #remove({ revision }: ControlEntry): Promise<void> {
    const requestId = this.#options.newRequestId()
    const preconditions = [{ key: KEY, revision }]
    await this.#follower.answer((control) =>
      control.write([{ kind: 'delete', key: KEY }], { preconditions, requestId }),
    )
  }
}

export type RestartOptions = Omit<FollowerOptions, 'sleep'> & {
  readonly self: NodeId
  /** The random name of this process. */
  readonly boot: string
  readonly newRequestId: () => RequestId
  /** Has a node find out whether it would come back. */
  readonly check: (node: NodeId) => CheckOutcome
}

/** `version` is what the node would run, if it reports that. */
export type CheckOutcome = Promise<
  Result<
    { readonly isChecked: boolean; readonly version?: string | undefined },
    WouldNotStart | Unavailable
  >
>

export type WouldNotStart = { readonly kind: 'would-not-start'; readonly reason: string }

/** `node` has been asked to restart and is not back yet. */
export type OtherRestart = { readonly kind: 'other-restart'; readonly node: NodeId }

const KEY = 'cluster/restart'

const FORMAT = 1

const RestartRequest = z.object({ format: z.literal(FORMAT), node: z.string(), boot: z.string() })

/** The node that has been asked to restart and is not ready again, as far as `read` knows. */
export function restartingNode(
  read: (key: string) => ControlEntry | undefined,
): string | undefined {
  return requestOf(read(KEY))?.node
}

/** Undefined for a form that this version does not understand. */
function requestOf(entry: ControlEntry | undefined): z.infer<typeof RestartRequest> | undefined {
  return entry && RestartRequest.safeParse(parseJson(entry.value)).data
}

/**
 * Building blocks for HTTP API operations. An operation takes and returns JSON, and runs in the
 * process that owns the blueprint.
 */
import * as z from 'zod/mini'
import type { Result } from '../../base/result.ts'
import { describeIssues } from '../../slice/index.ts'
import type { BlueprintBroker, DestinationKind } from '../blueprint-broker.ts'
import type { RefusalKind } from '../broker.ts'
import type { Caller } from '../consumers/long-poll.ts'
import { refuse } from '../refusal.ts'
import { describeIssue } from './issue.ts'

/** An API error. In request-reply, `timeout` means no reply, and `failed` means an error reply. */
export type ApiRefusal = {
  readonly kind: RefusalKind | 'timeout' | 'failed' | 'unauthorized' | 'unknown-operation'
  readonly detail: string
}

export type ApiResult<T = object> = Result<T, ApiRefusal>

/** The destination and consumer that a request path addresses. */
export type OperationTarget = {
  readonly broker: BlueprintBroker
  readonly kind: DestinationKind
  readonly name: string
  /** Subscription or group name. Empty if the path has neither. */
  readonly consumer: string
  readonly caller: Caller
}

export type Operation = (target: OperationTarget, body: unknown) => Promise<ApiResult>

export function operation<Shape extends z.core.$ZodLooseShape>(
  shape: Shape,
  run: (target: OperationTarget, input: z.output<z.ZodMiniObject<Shape>>) => Promise<ApiResult>,
): Operation {
  const schema = z.strictObject(shape)
  return async (target, body) => {
    const input = z.safeParse(schema, body, { error: describeIssue })
    if (!input.success) {
      // Drop the final period after a suggestion, which ends with a question mark.
      return refuse('invalid', describeIssues(input.error).replace(/\?\.$/, '?'))
    }
    return run(target, input.data as z.output<z.ZodMiniObject<Shape>>)
  }
}

/** Limit on the messages in one request or response. */
export const MESSAGES_MAX = 1_000

/** Long-poll limit, below the idle timeouts of proxies and HTTP clients. */
export const WAIT_MS_MAX = 30_000

export function intBetween(min: number, max: number, fallback: number) {
  const error = `must be a whole number from ${min} to ${max}`
  return z._default(z.int({ error }).check(z.gte(min, error), z.lte(max, error)), fallback)
}

export const Position = z.union(
  [z.int().check(z.gte(0)), z.enum(['earliest', 'latest']), z.object({ timestampMs: z.number() })],
  { error: 'must be an offset, "earliest", "latest" or {"timestampMs": …}' },
)

/** Returns a not-found error, after confirming that this process still owns the blueprint. */
export async function notFound({ broker, kind, name }: OperationTarget): Promise<ApiResult<never>> {
  const confirmed = await broker.confirm()
  return confirmed.ok ? refuse('unknown-topic', `There is no ${kind} '${name}'.`) : confirmed
}

/** Exposes the HTTP API's operations as service methods, which take one JSON message at a time. */
import {
  type BlueprintCall,
  CallError,
  type CallErrorKind,
  defineBlueprintMethod,
  type Messaging,
  type Method,
} from 'aether/slice'
import * as z from 'zod/mini'
import { parseJson } from '../../base/json.ts'
import { JsonValue, methodInput } from '../../slice/service/index.ts'
import type { ApiRefusal, ApiResult } from './operation.ts'
import { REQUEST_MS_MAX } from './producing.ts'

type Post = <T>(call: BlueprintCall, path: string, body: object) => Promise<ApiResult<T>>
type Run = <T>(call: BlueprintCall, path: string, body: object) => Promise<T>
type Content = { readonly value: string | null; readonly encoding?: 'base64' }

const NAME_RULE = 'must be a name of letters, digits, dots, dashes and underscores'
const Name = z.string(NAME_RULE).check(z.regex(/^[\w.-]+$/, NAME_RULE))

/**
 * A field that the HTTP operation validates. Null counts as absent, since Java sends it that way.
 */
const Forwarded = z.optional(z.transform((value: unknown) => value ?? undefined))

const MESSAGE = { value: JsonValue, key: Forwarded, headers: Forwarded }
const BATCH = { from: Forwarded, max: Forwarded, waitMs: Forwarded }
const POLICY = {
  ackTimeoutMs: Forwarded,
  maxAttempts: Forwarded,
  backoffMs: Forwarded,
  delivery: Forwarded,
}
const CONSUMER = {
  queue: z.nullish(Name),
  topic: z.nullish(Name),
  subscription: z.nullish(Name),
  stream: z.nullish(Name),
  group: z.nullish(Name),
}

/**
 * Time before the call's deadline at which a long poll stops, so that its messages still reach the
 * caller.
 */
const RESPONSE_MARGIN_MS = 250

/** Defines the methods that applications call under the name `messaging`. */
export function blueprintMethods(post: Post): Record<keyof Messaging['methods'], Method> {
  const run: Run = async <T>(call: BlueprintCall, path: string, body: object) => {
    const result = await post<T>(call, `/v1/${path}`, body)
    if (result.ok) return result.value
    throw new CallError(CALL_ERROR_KINDS[result.error.kind] ?? 'refused-input', result.error.detail)
  }
  return { ...producerMethods(run), ...consumerMethods(run) }
}

function producerMethods(run: Run) {
  const store = async (call: BlueprintCall, path: string, message: { value: unknown }) => {
    const { positions } = await run<{ positions: object[] }>(call, path, {
      messages: [encode(message)],
    })
    return positions[0]
  }
  return {
    send: defineBlueprintMethod(
      methodInput({ queue: Name, ...MESSAGE }),
      ({ queue, ...message }, call) => store(call, `queues/${queue}/send`, message),
    ),
    publish: defineBlueprintMethod(
      methodInput({ topic: Name, ...MESSAGE }),
      ({ topic, ...message }, call) => store(call, `topics/${topic}/publish`, message),
    ),
    append: defineBlueprintMethod(
      methodInput({ stream: Name, ...MESSAGE }),
      ({ stream, ...message }, call) => store(call, `streams/${stream}/append`, message),
    ),
    request: defineBlueprintMethod(
      methodInput({ queue: Name, ...MESSAGE }),
      async ({ queue, ...message }, call) => {
        // The operation rejects a timeout of 0.
        const remainingMs = Math.ceil(call.remainingMs) || 1
        const timeoutMs = Math.min(remainingMs, REQUEST_MS_MAX)
        const body = { message: encode(message), timeoutMs }
        const reply = await run<{ message: Content }>(call, `queues/${queue}/request`, body)
        const { value } = decode(reply.message)
        if (value === undefined) throw new CallError('failed', 'the reply is not JSON')
        return value
      },
    ),
    reply: defineBlueprintMethod(
      methodInput({ queue: Name, replyTo: Forwarded, value: JsonValue }),
      async ({ queue, replyTo, value }, call) => {
        await run(call, `queues/${queue}/reply`, { replyTo, message: encode({ value }) })
      },
    ),
  }
}

function consumerMethods(run: Run) {
  const poll = async (call: BlueprintCall, path: string, options: { waitMs?: unknown }) => {
    const maxWaitMs = Math.max(0, Math.floor(call.remainingMs - RESPONSE_MARGIN_MS))
    const waitMs =
      typeof options.waitMs === 'number' ? Math.min(options.waitMs, maxWaitMs) : options.waitMs
    const { messages } = await run<{ messages: Content[] }>(call, path, { ...options, waitMs })
    return messages.map(decode)
  }
  const settle = (verb: string) => async (input: Consumer, call: BlueprintCall) => {
    const { path, options } = splitConsumer(input)
    await run(call, `${path}/${verb}`, options)
  }
  return {
    receive: defineBlueprintMethod(
      methodInput({ ...CONSUMER, ...BATCH, ...POLICY }),
      (input, call) => {
        const { path, options } = splitConsumer(input)
        return poll(call, `${path}/receive`, options)
      },
    ),
    ack: defineBlueprintMethod(methodInput({ ...CONSUMER, receipts: Forwarded }), settle('ack'), {
      idempotent: true,
    }),
    nack: defineBlueprintMethod(
      methodInput({ ...CONSUMER, receipts: Forwarded, error: Forwarded }),
      settle('nack'),
    ),
    read: defineBlueprintMethod(
      methodInput({ stream: Name, partition: Forwarded, ...BATCH }),
      ({ stream, ...options }, call) => poll(call, `streams/${stream}/read`, options),
      { idempotent: true },
    ),
  }
}

type Consumer = z.output<z.ZodMiniObject<typeof CONSUMER>>

/** Splits a method's input into the consumer's HTTP path and the remaining options. */
function splitConsumer<Input extends Consumer>(input: Input) {
  const { queue, topic, subscription, stream, group, ...options } = input
  const nameCount = [queue, topic, subscription, stream, group].filter(Boolean).length
  if (nameCount === 1 && queue) return { path: `queues/${queue}`, options }
  if (nameCount === 2 && stream && group) {
    return { path: `streams/${stream}/groups/${group}`, options }
  }
  if (nameCount === 2 && topic && subscription) {
    return { path: `topics/${topic}/subscriptions/${subscription}`, options }
  }
  throw new CallError(
    'refused-input',
    'specify either a queue, or a topic and subscription, or a stream and group',
  )
}

function encode({ value, ...rest }: { readonly value: unknown }): Content {
  return { ...rest, value: value === null ? null : JSON.stringify(value) }
}

/**
 * Parses a message value as JSON. Other content, such as a Kafka client may send, is returned as
 * `raw` instead of failing the batch.
 */
function decode({ value: raw, ...rest }: Content): { value?: unknown; raw?: string } {
  if (raw === null) return { ...rest, value: null }
  const value = rest.encoding === undefined ? parseJson(raw) : undefined
  return value === undefined ? { ...rest, raw } : { ...rest, value }
}

/** Call error kinds by API error kind. The node retries `overloaded`, which implies no effect. */
const CALL_ERROR_KINDS: Readonly<Partial<Record<ApiRefusal['kind'], CallErrorKind>>> = {
  unavailable: 'overloaded',
  overloaded: 'overloaded',
  'outcome-unknown': 'outcome-unknown',
  timeout: 'timeout',
  failed: 'failed',
  corrupt: 'failed',
  forbidden: 'forbidden',
  'unknown-topic': 'unknown',
}

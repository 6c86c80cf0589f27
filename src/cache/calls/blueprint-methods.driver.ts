import { type BlueprintCall, type Caching, CallError, defineBlueprintMethod } from 'aether/slice'
import * as z from 'zod/mini'
import { CACHE_NAME } from '../../base/cache-rules.ts'
import { parseJson } from '../../base/json.ts'
import { parseDuration } from '../../base/quantity.ts'
import { JsonValue, methodInput } from '../../slice/service/index.ts'
import { textIn } from '../client/replies.ts'
import type { Argument } from '../redis/index.ts'
import type { LoopbackClients } from './loopback-clients.driver.ts'

const NAME_RULE =
  'must be a name such as "prices" (a lowercase letter, then up to 62 lowercase letters, digits, - or _), or a database number from 0 to 15'
const TTL_RULE = 'must be a duration such as "5m" or "PT5M", or a number of milliseconds'

const CacheName = z.string(NAME_RULE).check(z.regex(CACHE_NAME, NAME_RULE))
const KEY = { cache: CacheName, key: z.string('must be text') }
const Ttl = z.pipe(
  z.pipe(z.union([z.string(), z.number()], TTL_RULE), z.transform(parseTtlMs)),
  z.int(TTL_RULE).check(z.positive(TTL_RULE)),
)

const IDEMPOTENT = { idempotent: true }

/** Defines the methods that applications call under the name `caching`. */
export function blueprintMethods(clients: () => LoopbackClients): Caching['methods'] {
  const send = (
    { blueprint }: BlueprintCall,
    command: string,
    { cache, key }: { readonly cache: string; readonly key: string },
    ...rest: readonly Argument[]
  ) => clients().use(blueprint, cache, (router) => router.sendForKey(key, command, key, ...rest))
  return {
    get: defineBlueprintMethod(
      methodInput(KEY),
      async (input, call) => parseValue(textIn(await send(call, 'get', input))),
      IDEMPOTENT,
    ),
    put: defineBlueprintMethod(
      methodInput({ ...KEY, value: JsonValue }),
      async (input, call) => {
        await send(call, 'set', input, JSON.stringify(input.value))
      },
      IDEMPOTENT,
    ),
    putWithTtl: defineBlueprintMethod(
      methodInput({ ...KEY, value: JsonValue, ttl: Ttl }),
      async (input, call) => {
        await send(call, 'set', input, JSON.stringify(input.value), 'px', input.ttl)
      },
      IDEMPOTENT,
    ),
    remove: defineBlueprintMethod(
      methodInput(KEY),
      async (input, call) => (await send(call, 'del', input)) === 1,
    ),
    clear: defineBlueprintMethod(methodInput({ cache: CacheName }), async ({ cache }, call) => {
      await clients().use(call.blueprint, cache, (router) => router.sendToAll('flushdb'))
    }),
  }
}

function parseValue(text: string | undefined): unknown {
  if (text === undefined) return undefined
  const value = parseJson(text)
  if (value !== undefined) return value
  throw new CallError('failed', 'the stored value is not JSON: read it with a Redis client')
}

/** ISO 8601 duration, as Java's `Duration` prints it. */
const ISO_DURATION = /^PT(?:(\d+)H)?(?:(\d+)M)?(?:([\d.]+)S)?$/

/** Converts a TTL to milliseconds. Returns 0 for a string that is not a duration. */
function parseTtlMs(ttl: string | number): number {
  if (typeof ttl === 'number') return Math.ceil(ttl)
  return Math.ceil(parseDuration(ttl) ?? parseIsoDurationMs(ttl))
}

/** Converts an ISO 8601 duration to milliseconds. Returns 0 for any other text. */
function parseIsoDurationMs(text: string): number {
  const [, hours = 0, minutes = 0, seconds = 0] = ISO_DURATION.exec(text) ?? []
  return (Number(hours) * 3_600 + Number(minutes) * 60 + Number(seconds)) * 1_000
}

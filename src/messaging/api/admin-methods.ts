/**
 * Admin methods for `aether messaging` and the console. Each method calls the process that owns the
 * blueprint.
 */
import type * as z from 'zod/mini'
import {
  type DestinationSummary,
  deleteDestination,
  getDestination,
  listDeadLetters,
  listDestinations,
  purgeBlueprint,
  redriveDeadLetters,
  sendMessages,
  tailMessages,
} from '../../api-types/messaging.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { type AdminMethod, type AdminRefusal, defineAdminMethod } from '../../slice/index.ts'
import type { DestinationKind } from '../blueprint-broker.ts'
import type { ApiRefusal, ApiResult } from './operation.ts'
import { LIST_PATH } from './routes.ts'
import type { Details } from './statistics.ts'

/** Internal path that purges a blueprint. Only the service's own processes may call it. */
export const PURGE_PATH = '/purge'

export type Administration = {
  /** Returns the blueprints that require the messaging service. */
  blueprints(): readonly string[]
  call<T>(blueprint: string, path: string, body: object): Promise<ApiResult<T>>
}

type Summary = z.output<typeof DestinationSummary>
type DestinationQuery = { readonly name: string; readonly kind?: DestinationKind | undefined }
type Destination = Pick<Summary, 'blueprint' | 'kind' | 'name'>
type AdminResponse<T> = Promise<Result<T, AdminRefusal>>

const SEND_VERBS = { queue: 'send', topic: 'publish', stream: 'append' } as const

export function adminMethods(service: Administration): AdminMethod[] {
  const callOwner = async <T>(
    { blueprint, kind, name }: Destination,
    verb: string,
    body = {},
  ): AdminResponse<T> =>
    adminResult(await service.call<T>(blueprint, `/v1/${kind}s/${name}/${verb}`, body))
  const callByName = async <T>(
    query: DestinationQuery,
    verb: string,
    body = {},
  ): AdminResponse<T & { name: string }> => {
    const found = await find(service, query)
    if (!found.ok) return found
    const result = await callOwner<T>(found.value, verb, body)
    return result.ok ? ok({ name: fullName(found.value), ...result.value }) : result
  }
  /**
   * Runs an operation for every subscribing blueprint, or only for the given subscription. Each
   * subscriber of a shared topic has its own dead letters.
   */
  const callSubscribers = async <T>(
    query: DestinationQuery,
    subscription: string | undefined,
    verb: string,
  ) => {
    const found = await find(service, query)
    if (!found.ok) return found
    const details = await callOwner<Details>(found.value, 'stats')
    if (!details.ok) return details
    const { blueprint: owner, kind, name } = found.value
    const consumers = kind === 'topic' ? details.value.consumers.map((it) => it.name) : []
    const isSubscriber = (blueprint: string) =>
      consumers.some((it) => it.startsWith(`${blueprint}/`))
    const subscribers = service.blueprints().filter(isSubscriber)
    const subscriber = subscribers.find((it) => subscription?.startsWith(`${it}/`))
    const localName =
      subscriber === undefined ? subscription : subscription?.slice(subscriber.length + 1)
    const pathPrefix = localName ? `subscriptions/${encodeURIComponent(localName)}/` : ''
    const targets = subscription ? [subscriber ?? owner] : [owner, ...subscribers]
    const responses: T[] = []
    for (const blueprint of targets) {
      const seenAs = blueprint === owner ? name : `${owner}.${name}`
      const result = await callOwner<T>({ blueprint, kind, name: seenAs }, pathPrefix + verb)
      if (!result.ok) return result
      responses.push(result.value)
    }
    return ok({ name: fullName(found.value), responses })
  }
  return [
    defineAdminMethod(listDestinations, async () => {
      const { destinations, unavailable, warnings } = await list(service, service.blueprints())
      const sum = (field: 'sizeBytes' | 'lag' | 'deadLetters') =>
        destinations.reduce((all, destination) => all + destination[field], 0)
      const total = {
        sizeBytes: sum('sizeBytes'),
        lag: sum('lag'),
        deadLetters: sum('deadLetters'),
      }
      return ok({ destinations, unavailable, warnings, total })
    }),

    defineAdminMethod(getDestination, (query) => callByName<never>(query, 'stats')),

    defineAdminMethod(tailMessages, ({ count, from, ...query }) =>
      callByName<never>(query, 'tail', { count, from }),
    ),

    defineAdminMethod(listDeadLetters, async ({ subscription, ...query }) => {
      if (query.kind === 'stream') return ok({ messages: [] })
      const called = await callSubscribers<{ messages: never[] }>(
        query,
        subscription,
        'dead-letters',
      )
      if (!called.ok) return called
      const { name, responses } = called.value
      return ok({ name, messages: responses.flatMap(({ messages }) => messages) })
    }),

    defineAdminMethod(redriveDeadLetters, async ({ subscription, ...query }) => {
      const called = await callSubscribers<{ count: number }>(query, subscription, 'redrive')
      if (!called.ok) return called
      const { name, responses } = called.value
      return ok({ name, count: responses.reduce((sum, { count }) => sum + count, 0) })
    }),

    defineAdminMethod(sendMessages, async ({ value, key, ...query }) => {
      const found = await find(service, query, { mayBeNew: true })
      if (!found.ok) return found
      type Sent = { positions: [{ partition: number; offset: number }] }
      const body = { messages: [{ value, key }] }
      const sent = await callOwner<Sent>(found.value, SEND_VERBS[found.value.kind], body)
      return sent.ok ? ok({ name: fullName(found.value), ...sent.value.positions[0] }) : sent
    }),

    defineAdminMethod(deleteDestination, (query) => callByName(query, 'delete')),

    defineAdminMethod(purgeBlueprint, async ({ blueprint }) =>
      adminResult(await service.call<Record<string, never>>(blueprint, PURGE_PATH, {})),
    ),
  ]
}

async function list(service: Administration, blueprints: readonly string[]) {
  type Listed = { destinations: Summary[]; warning?: string }
  const results = await Promise.all(blueprints.map((it) => service.call<Listed>(it, LIST_PATH, {})))
  return {
    destinations: results.flatMap((result) => (result.ok ? result.value.destinations : [])),
    unavailable: blueprints.filter((_, at) => !results[at]?.ok),
    warnings: results.flatMap((result) => (result.ok ? (result.value.warning ?? []) : [])),
  }
}

async function find(
  service: Administration,
  query: DestinationQuery,
  { mayBeNew = false } = {},
): AdminResponse<Destination> {
  const [, given, name] = /^(?:([^/]+)\/)?([\w.-]+)$/.exec(query.name) ?? []
  if (name === undefined) {
    return err({
      kind: 'invalid',
      detail: `'${query.name}' is not a valid name. Use a name such as orders or shop/orders.`,
    })
  }
  const known = service.blueprints()
  if (given !== undefined && !known.includes(given)) {
    const detail = `The blueprint '${given}' does not exist or does not use messaging. Blueprints that use messaging: ${known.join(', ')}.`
    return err({ kind: 'not-found', detail })
  }
  const blueprints = given === undefined ? known : [given]
  const [blueprint] = blueprints.length === 1 ? blueprints : []
  if (mayBeNew && blueprint && query.kind) return ok({ blueprint, kind: query.kind, name })
  const { destinations, unavailable } = await list(service, blueprints)
  if (unavailable.length > 0) {
    const detail = `The messages of ${unavailable.join(', ')} are temporarily unavailable.`
    return err({ kind: 'unavailable', detail })
  }
  const hasKind = ({ kind }: Summary) => query.kind === undefined || kind === query.kind
  const found = destinations.filter((it) => it.name === name && hasKind(it))
  const [only, ...others] = found
  if (only !== undefined && others.length === 0) return ok(only)
  if (only !== undefined) {
    const all = found.map((it) => `the ${it.kind} ${fullName(it)}`).join(', ')
    return err({
      kind: 'invalid',
      detail: `'${name}' is ambiguous: it matches ${all}. Include the blueprint in the name, or use --kind.`,
    })
  }
  const detail = `There is no ${query.kind ?? 'queue, topic or stream'} '${query.name}'.`
  const next = mayBeNew
    ? `To create it, use the full name <blueprint>/${name} and add --kind queue, topic or stream.`
    : 'List them with: aether messaging list'
  return err({ kind: 'not-found', detail, next })
}

function fullName({ blueprint, name }: Destination): string {
  return `${blueprint}/${name}`
}

function adminResult<T>(result: ApiResult<T>): Result<T, AdminRefusal> {
  if (result.ok) return result
  return err({ kind: ADMIN_KINDS[result.error.kind] ?? 'invalid', detail: result.error.detail })
}

const ADMIN_KINDS: Readonly<Partial<Record<ApiRefusal['kind'], string>>> = {
  unavailable: 'unavailable',
  overloaded: 'unavailable',
  corrupt: 'unavailable',
  'outcome-unknown': 'outcome-unknown',
  'unknown-topic': 'not-found',
  'quota-exceeded': 'conflict',
}

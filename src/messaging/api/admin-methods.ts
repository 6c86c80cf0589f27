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
   * Runs an operation for the destination's blueprint and for every blueprint that subscribes to
   * it, or only for the given subscription. Each subscriber of a shared topic has its own dead
   * letters.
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
    const consumers = kind === 'topic' ? details.value.consumers : []
    const isSubscriber = (blueprint: string) =>
      consumers.some((consumer) => consumer.name.startsWith(`${blueprint}/`))
    const subscribers = service.blueprints().filter(isSubscriber)
    const { blueprints, localName } = selectSubscribers(owner, subscribers, subscription)
    const pathPrefix = localName ? `subscriptions/${encodeURIComponent(localName)}/` : ''
    const responses: T[] = []
    for (const blueprint of blueprints) {
      const visibleName = blueprint === owner ? name : `${owner}.${name}`
      const result = await callOwner<T>({ blueprint, kind, name: visibleName }, pathPrefix + verb)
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
      const outcome = await callSubscribers<{ messages: never[] }>(
        query,
        subscription,
        'dead-letters',
      )
      if (!outcome.ok) return outcome
      const { name, responses } = outcome.value
      return ok({ name, messages: responses.flatMap(({ messages }) => messages) })
    }),

    defineAdminMethod(redriveDeadLetters, async ({ subscription, ...query }) => {
      const outcome = await callSubscribers<{ count: number }>(query, subscription, 'redrive')
      if (!outcome.ok) return outcome
      const { name, responses } = outcome.value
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

/**
 * Returns the blueprints to call for a subscription, and the subscription's name within its
 * blueprint. `owner` is the topic's blueprint. Subscriptions of other blueprints are named
 * `<blueprint>/<name>`.
 */
function selectSubscribers(
  owner: string,
  subscribers: readonly string[],
  subscription: string | undefined,
): { blueprints: readonly string[]; localName?: string } {
  if (!subscription) return { blueprints: [owner, ...subscribers] }
  const subscriber = subscribers.find((blueprint) => subscription.startsWith(`${blueprint}/`))
  if (subscriber === undefined) return { blueprints: [owner], localName: subscription }
  return { blueprints: [subscriber], localName: subscription.slice(`${subscriber}/`.length) }
}

async function list(service: Administration, blueprints: readonly string[]) {
  type Listing = { destinations: Summary[]; warning?: string }
  const results = await Promise.all(
    blueprints.map((blueprint) => service.call<Listing>(blueprint, LIST_PATH, {})),
  )
  const listings = results.filter((result) => result.ok).map((result) => result.value)
  return {
    destinations: listings.flatMap(({ destinations }) => destinations),
    unavailable: blueprints.filter((_, index) => !results[index]?.ok),
    warnings: listings.flatMap(({ warning }) => warning ?? []),
  }
}

/**
 * Resolves `<name>` or `<blueprint>/<name>` to one destination. With `mayBeNew`, the destination
 * need not exist if the query has a kind and only one blueprint is possible.
 */
async function find(
  service: Administration,
  query: DestinationQuery,
  { mayBeNew = false } = {},
): AdminResponse<Destination> {
  const [, namedBlueprint, name] = /^(?:([^/]+)\/)?([\w.-]+)$/.exec(query.name) ?? []
  if (name === undefined) {
    return err({
      kind: 'invalid',
      detail: `'${query.name}' is not a valid name. Use a name such as orders or shop/orders.`,
    })
  }
  const allBlueprints = service.blueprints()
  if (namedBlueprint !== undefined && !allBlueprints.includes(namedBlueprint)) {
    const detail = `The blueprint '${namedBlueprint}' does not exist or does not use messaging. Blueprints that use messaging: ${allBlueprints.join(', ')}.`
    return err({ kind: 'not-found', detail })
  }
  const blueprints = namedBlueprint === undefined ? allBlueprints : [namedBlueprint]
  const blueprint = blueprints.length === 1 ? blueprints[0] : undefined
  if (mayBeNew && blueprint && query.kind) return ok({ blueprint, kind: query.kind, name })
  const { destinations, unavailable } = await list(service, blueprints)
  if (unavailable.length > 0) {
    const detail = `The messages of ${unavailable.join(', ')} are temporarily unavailable.`
    return err({ kind: 'unavailable', detail })
  }
  const hasKind = ({ kind }: Summary) => query.kind === undefined || kind === query.kind
  const matches = destinations.filter((summary) => summary.name === name && hasKind(summary))
  if (matches.length > 1) {
    const all = matches.map((match) => `the ${match.kind} ${fullName(match)}`).join(', ')
    return err({
      kind: 'invalid',
      detail: `'${name}' is ambiguous: it matches ${all}. Include the blueprint in the name, or use --kind.`,
    })
  }
  if (matches[0] !== undefined) return ok(matches[0])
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

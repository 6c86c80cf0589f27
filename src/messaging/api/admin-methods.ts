/** What `aether messaging` and the console call. Each asks the process that owns the blueprint. */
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
import type { Kind } from '../blueprint-broker.ts'
import type { Answer, ApiRefusal } from './operation.ts'
import { LIST_PATH } from './routes.ts'
import type { Details } from './statistics.ts'

/** Only the processes of the service may ask for it. */
export const PURGE_PATH = '/purge'

export type Administration = {
  /** Those that require the service. */
  blueprints(): readonly string[]
  call<T>(blueprint: string, path: string, body: object): Promise<Answer<T>>
}

type Summary = z.output<typeof DestinationSummary>
type Named = { readonly name: string; readonly kind?: Kind | undefined }
type Found = Pick<Summary, 'blueprint' | 'kind' | 'name'>
type Admin<T> = Promise<Result<T, AdminRefusal>>

const SEND = { queue: 'send', topic: 'publish', stream: 'append' } as const

export function adminMethods(service: Administration): AdminMethod[] {
  const ask = async <T>({ blueprint, kind, name }: Found, verb: string, body = {}): Admin<T> =>
    adminResult(await service.call<T>(blueprint, `/v1/${kind}s/${name}/${verb}`, body))
  const askNamed = async <T>(
    named: Named,
    verb: string,
    body = {},
  ): Admin<T & { name: string }> => {
    const found = await find(service, named)
    if (!found.ok) return found
    const answer = await ask<T>(found.value, verb, body)
    return answer.ok ? ok({ name: fullName(found.value), ...answer.value }) : answer
  }
  /** The dead letters of a shared topic are with each blueprint that subscribes to it. */
  const askSubscribers = async <T>(
    named: Named,
    subscription: string | undefined,
    verb: string,
  ) => {
    const found = await find(service, named)
    if (!found.ok) return found
    const details = await ask<Details>(found.value, 'stats')
    if (!details.ok) return details
    const { blueprint: owner, kind, name } = found.value
    const all = kind === 'topic' ? details.value.consumers.map((it) => it.name) : []
    const users = service.blueprints().filter((it) => all.some((of) => of.startsWith(`${it}/`)))
    const user = users.find((it) => subscription?.startsWith(`${it}/`))
    const own = user === undefined ? subscription : subscription?.slice(user.length + 1)
    const below = own ? `subscriptions/${encodeURIComponent(own)}/` : ''
    const answers: T[] = []
    for (const blueprint of subscription ? [user ?? owner] : [owner, ...users]) {
      const seenAs = blueprint === owner ? name : `${owner}.${name}`
      const answer = await ask<T>({ blueprint, kind, name: seenAs }, below + verb)
      if (!answer.ok) return answer
      answers.push(answer.value)
    }
    return ok({ name: fullName(found.value), answers })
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

    defineAdminMethod(getDestination, (named) => askNamed<never>(named, 'stats')),

    defineAdminMethod(tailMessages, ({ count, from, ...named }) =>
      askNamed<never>(named, 'tail', { count, from }),
    ),

    defineAdminMethod(listDeadLetters, async ({ subscription, ...named }) => {
      if (named.kind === 'stream') return ok({ messages: [] })
      const asked = await askSubscribers<{ messages: never[] }>(named, subscription, 'dead-letters')
      if (!asked.ok) return asked
      const { name, answers } = asked.value
      return ok({ name, messages: answers.flatMap(({ messages }) => messages) })
    }),

    defineAdminMethod(redriveDeadLetters, async ({ subscription, ...named }) => {
      const asked = await askSubscribers<{ count: number }>(named, subscription, 'redrive')
      if (!asked.ok) return asked
      const { name, answers } = asked.value
      return ok({ name, count: answers.reduce((sum, { count }) => sum + count, 0) })
    }),

    defineAdminMethod(sendMessages, async ({ value, key, ...named }) => {
      const found = await find(service, named, { mayBeNew: true })
      if (!found.ok) return found
      type Sent = { positions: [{ partition: number; offset: number }] }
      const body = { messages: [{ value, key }] }
      const sent = await ask<Sent>(found.value, SEND[found.value.kind], body)
      return sent.ok ? ok({ name: fullName(found.value), ...sent.value.positions[0] }) : sent
    }),

    defineAdminMethod(deleteDestination, (named) => askNamed(named, 'delete')),

    defineAdminMethod(purgeBlueprint, async ({ blueprint }) =>
      adminResult(await service.call<Record<string, never>>(blueprint, PURGE_PATH, {})),
    ),
  ]
}

async function list(service: Administration, blueprints: readonly string[]) {
  type Listed = { destinations: Summary[]; warning?: string }
  const answers = await Promise.all(blueprints.map((it) => service.call<Listed>(it, LIST_PATH, {})))
  return {
    destinations: answers.flatMap((answer) => (answer.ok ? answer.value.destinations : [])),
    unavailable: blueprints.filter((_, at) => !answers[at]?.ok),
    warnings: answers.flatMap((answer) => (answer.ok ? (answer.value.warning ?? []) : [])),
  }
}

async function find(
  service: Administration,
  named: Named,
  { mayBeNew = false } = {},
): Admin<Found> {
  const [, given, name] = /^(?:([^/]+)\/)?([\w.-]+)$/.exec(named.name) ?? []
  if (name === undefined) {
    return err({
      kind: 'invalid',
      detail: `'${named.name}' is not a valid name. Use a name such as orders or shop/orders.`,
    })
  }
  const known = service.blueprints()
  if (given !== undefined && !known.includes(given)) {
    const detail = `The blueprint '${given}' does not exist or does not use messaging. Blueprints that use messaging: ${known.join(', ')}.`
    return err({ kind: 'not-found', detail })
  }
  const blueprints = given === undefined ? known : [given]
  const [blueprint] = blueprints.length === 1 ? blueprints : []
  if (mayBeNew && blueprint && named.kind) return ok({ blueprint, kind: named.kind, name })
  const { destinations, unavailable } = await list(service, blueprints)
  if (unavailable.length > 0) {
    const detail = `The messages of ${unavailable.join(', ')} are temporarily unavailable.`
    return err({ kind: 'unavailable', detail })
  }
  const found = destinations.filter((it) => it.name === name && it.kind === (named.kind ?? it.kind))
  const [only, ...others] = found
  if (only !== undefined && others.length === 0) return ok(only)
  if (only !== undefined) {
    const all = found.map((it) => `the ${it.kind} ${fullName(it)}`).join(', ')
    return err({
      kind: 'invalid',
      detail: `'${name}' is ambiguous: it matches ${all}. Include the blueprint in the name, or use --kind.`,
    })
  }
  const detail = `There is no ${named.kind ?? 'queue, topic or stream'} '${named.name}'.`
  const next = mayBeNew
    ? `To create it, use the full name <blueprint>/${name} and add --kind queue, topic or stream.`
    : 'List them with: aether messaging list'
  return err({ kind: 'not-found', detail, next })
}

function fullName({ blueprint, name }: Found): string {
  return `${blueprint}/${name}`
}

function adminResult<T>(answer: Answer<T>): Result<T, AdminRefusal> {
  if (answer.ok) return answer
  return err({ kind: ADMIN_KINDS[answer.error.kind] ?? 'invalid', detail: answer.error.detail })
}

const ADMIN_KINDS: Readonly<Partial<Record<ApiRefusal['kind'], string>>> = {
  unavailable: 'unavailable',
  overloaded: 'unavailable',
  corrupt: 'unavailable',
  'outcome-unknown': 'outcome-unknown',
  'unknown-topic': 'not-found',
  'quota-exceeded': 'conflict',
}

/** Routes of the HTTP API, which docs/platform/messaging.md documents. */
import { err, ok } from '../../base/result.ts'
import type { BlueprintBroker, DestinationKind } from '../blueprint-broker.ts'
import type { Caller } from '../consumers/long-poll.ts'
import { refuse } from '../refusal.ts'
import * as consuming from './consuming.ts'
import { deleteDestination, stats, tail } from './inspection.ts'
import type { ApiResult, Operation } from './operation.ts'
import { reply, request, send } from './producing.ts'
import { detailsOf } from './statistics.ts'
import * as streams from './streams.ts'

const { receive, ack, nack, extend, deadLetters, redrive } = consuming
const COMMON = { stats, tail, delete: deleteDestination }
const CONSUMER = { receive, ack, nack, extend }
const DEAD_LETTERS = { 'dead-letters': deadLetters, redrive }

const OPERATIONS: Readonly<Record<string, Readonly<Record<string, Operation>>>> = {
  queues: { send, request, reply, ...CONSUMER, ...DEAD_LETTERS, ...COMMON },
  topics: { publish: send, ...DEAD_LETTERS, ...COMMON },
  'topics/subscriptions': {
    create: consuming.createSubscription,
    ...CONSUMER,
    ...DEAD_LETTERS,
    delete: consuming.deleteSubscription,
  },
  streams: {
    create: streams.create,
    describe: streams.describe,
    append: send,
    read: streams.read,
    ...COMMON,
  },
  'streams/groups': { ...CONSUMER, seek: streams.seek, delete: streams.deleteGroup },
}

const PATH = /^\/v1\/(queue|topic|stream)s\/([^/]+)(?:\/(subscriptions|groups)\/([^/]+))?\/([^/]+)$/

const CONSUMER_NAME = /^[\w.-]{1,200}$/

export const LIST_PATH = '/v1/list'

export async function runOperation(
  broker: BlueprintBroker,
  path: string,
  body: unknown,
  caller: Caller,
): Promise<ApiResult> {
  if (path === LIST_PATH) {
    const summaries = detailsOf(broker).map(({ offsets, consumers, config, ...summary }) => summary)
    return ok({ destinations: summaries, warning: broker.namespace.quotaWarning })
  }
  const [, kind, name = '', consumerKind, consumer = '', verb = ''] = PATH.exec(path) ?? []
  const resource = consumerKind === undefined ? `${kind}s` : `${kind}s/${consumerKind}`
  const operations = OPERATIONS[resource]
  const run = operations && Object.hasOwn(operations, verb) ? operations[verb] : undefined
  if (run === undefined) {
    const detail = operations
      ? `Unknown operation '${verb}'; valid operations: ${Object.keys(operations).join(', ')}.`
      : 'The path must be /v1/queues/<name>/<operation>. For a topic or stream, replace /v1/queues with /v1/topics or /v1/streams.'
    return err({ kind: 'unknown-operation', detail })
  }
  if (consumerKind !== undefined && !CONSUMER_NAME.test(consumer)) {
    const rule = 'up to 200 letters, digits, dots, dashes and underscores'
    return refuse('invalid-name', `Invalid name after /${consumerKind}/ in the path: use ${rule}.`)
  }
  return run({ broker, kind: kind as DestinationKind, name, consumer, caller }, body)
}

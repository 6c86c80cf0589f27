import type { Commands } from '../command.ts'
import { NO_INTEGER, NO_KEY, SYNTAX } from '../errors.ts'
import { runSubcommand, type Subcommands } from '../parts.ts'
import { decodeLatin1, parseInteger } from '../protocol/number.ts'
import type { Reply } from '../protocol/reply.ts'
import type { Client } from '../server/client.ts'
import { copyOf, STREAM } from '../values.ts'
import { entriesAt, replyEntries, replyEntry } from './entry.ts'
import { Group, NEVER_ACTIVE, READ_UNKNOWN } from './group.ts'
import { idText, type StreamId } from './id.ts'
import { noGroupError } from './lookup.ts'
import { lagOf } from './progress.ts'
import type { Section } from './section.ts'
import { Stream } from './stream.ts'
import { BLOCK_ENTRIES } from './trimming.ts'

export const STREAM_INFO_COMMANDS: Commands = {
  xinfo: {
    arity: -2,
    keys: [2, 2, 1],
    run: (client) => runSubcommand(client, 'xinfo', SUBCOMMANDS),
  },
}

const SUBCOMMANDS: Subcommands = {
  stream: { arity: -3, usage: 'STREAM <key> [FULL [COUNT <count>]]', run: replyStream },
  groups: { arity: 3, usage: 'GROUPS <key>', run: replyGroups },
  consumers: { arity: 4, usage: 'CONSUMERS <key> <group>', run: replyConsumers },
}

/** Replies with a map. Each function in `fields` writes the value for its name. */
function replyFields(reply: Reply, fields: Readonly<Record<string, () => void>>): undefined {
  const entries = Object.entries(fields)
  reply.map(entries.length)
  for (const [name, writeValue] of entries) {
    reply.text(name)
    writeValue()
  }
}

/** Returns the request's stream. Replies with an error and returns undefined if there is none. */
function requireStream(client: Client): Stream | undefined {
  const items = client.collection(client.arg(2), STREAM)
  if (items === undefined) return undefined
  const stream = new Stream(items)
  if (!stream.exists) return client.reply.error(NO_KEY)
  return stream
}

function replyStream(client: Client): undefined {
  const { reply } = client
  const maxCount = client.count === 3 ? undefined : parseFullOption(client)
  if (typeof maxCount === 'string') return reply.error(maxCount)
  const stream = requireStream(client)
  if (stream === undefined) return
  const { entries, addedCount, lastId, maxDeletedId } = stream
  const { start, count } = entries
  const firstId = count === 0 ? undefined : entries.keyAt(start)
  // There is no radix tree. Its size is estimated from the number of blocks that Redis would use.
  const blocks = Math.ceil(count / BLOCK_ENTRIES)
  const entryWriter = (index: number) => () => {
    const [entry] = entriesAt(stream, index, Math.min(count, 1))
    if (entry === undefined) reply.null()
    else replyEntry(reply, entry)
  }
  const summaryFields = {
    groups: () => reply.integer(stream.groups.count),
    'first-entry': entryWriter(start),
    'last-entry': entryWriter(start + count - 1),
  }
  const fullFields = (limit: number) => ({
    entries: () => replyEntries(reply, entriesAt(stream, start, Math.min(count, limit))),
    groups: () => {
      const groups = Group.all(stream)
      reply.array(groups.length)
      for (const group of groups) replyFullGroup(client, stream, group, limit)
    },
  })
  replyFields(reply, {
    length: () => reply.integer(count),
    'radix-tree-keys': () => reply.integer(blocks),
    'radix-tree-nodes': () => reply.integer(blocks + 1),
    'last-generated-id': () => reply.text(idText(lastId)),
    'max-deleted-entry-id': () => reply.text(idText(maxDeletedId)),
    'entries-added': () => reply.integer(addedCount),
    'recorded-first-entry-id': () => reply.text(idText(firstId ?? 0n)),
    ...(maxCount === undefined ? summaryFields : fullFields(maxCount)),
  })
}

/** Parses `FULL [COUNT count]`. Returns the maximum number of entries to list, or an error. */
function parseFullOption(client: Client): number | string {
  if (decodeLatin1(client.arg(3)).toLowerCase() !== 'full') return SYNTAX
  if (client.count === 4) return DEFAULT_COUNT
  if (client.count !== 6 || decodeLatin1(client.arg(4)).toLowerCase() !== 'count') return SYNTAX
  const count = parseInteger(client.arg(5))
  if (count === undefined) return NO_INTEGER
  if (count < 0) return DEFAULT_COUNT
  return count === 0 ? Number.POSITIVE_INFINITY : Number(count)
}

function replyFullGroup(client: Client, stream: Stream, group: Group, maxCount: number): undefined {
  const { reply } = client
  const { pending } = group
  const consumers = group.consumers()
  const replyPending = (
    ids: Section<StreamId>,
    { hasConsumer }: { readonly hasConsumer: boolean },
  ) => {
    const { start, count } = ids
    const listedCount = Math.min(count, maxCount)
    reply.array(listedCount)
    for (let index = start; index < start + listedCount; index++) {
      const id = ids.keyAt(index) ?? 0n
      const delivery = group.delivery(id)
      reply.array(hasConsumer ? 4 : 3)
      reply.text(idText(id))
      if (hasConsumer) reply.bulk(group.nameOf(delivery?.consumer ?? 0) ?? EMPTY_NAME)
      reply.integer(delivery?.timeMs ?? 0)
      reply.integer(delivery?.count ?? 0)
    }
  }
  replyFields(reply, {
    name: () => reply.bulk(group.name),
    'last-delivered-id': () => reply.text(idText(group.lastId)),
    ...progressFields(reply, stream, group),
    'pel-count': () => reply.integer(pending.count),
    pending: () => replyPending(pending, { hasConsumer: true }),
    consumers: () => {
      reply.array(consumers.length)
      for (const { name, number, seenMs, activeMs } of consumers) {
        const consumerPending = group.pendingOf(number)
        replyFields(reply, {
          name: () => reply.bulk(name),
          'seen-time': () => reply.integer(seenMs),
          'active-time': () => reply.integer(activeMs),
          'pel-count': () => reply.integer(consumerPending.count),
          pending: () => replyPending(consumerPending, { hasConsumer: false }),
        })
      }
    },
  })
}

function progressFields(reply: Reply, stream: Stream, group: Group) {
  const integerWriter = (number: number | undefined) => () =>
    number === undefined ? reply.null() : reply.integer(number)
  return {
    'entries-read': integerWriter(group.readCount === READ_UNKNOWN ? undefined : group.readCount),
    lag: integerWriter(lagOf(group, stream)),
  }
}

function replyGroups(client: Client): undefined {
  const { reply } = client
  const stream = requireStream(client)
  if (stream === undefined) return
  const groups = Group.all(stream)
  reply.array(groups.length)
  for (const group of groups) {
    replyFields(reply, {
      name: () => reply.bulk(group.name),
      consumers: () => reply.integer(group.consumers().length),
      pending: () => reply.integer(group.pending.count),
      'last-delivered-id': () => reply.text(idText(group.lastId)),
      ...progressFields(reply, stream, group),
    })
  }
}

function replyConsumers(client: Client): undefined {
  const { reply } = client
  const stream = requireStream(client)
  if (stream === undefined) return
  const [key, name] = [client.arg(2), client.arg(3)]
  const group = Group.find(stream, copyOf(name))
  if (group === undefined) return reply.error(noGroupError(key, name))
  const nowMs = Math.floor(client.nowMs)
  const consumers = group.consumers()
  reply.array(consumers.length)
  for (const { name: consumerName, number, seenMs, activeMs } of consumers) {
    const inactiveMs = activeMs === NEVER_ACTIVE ? NEVER_ACTIVE : Math.max(0, nowMs - activeMs)
    replyFields(reply, {
      name: () => reply.bulk(consumerName),
      pending: () => reply.integer(group.pendingOf(number).count),
      idle: () => reply.integer(Math.max(0, nowMs - seenMs)),
      inactive: () => reply.integer(inactiveMs),
    })
  }
}

const DEFAULT_COUNT = 10
const EMPTY_NAME = new Uint8Array(0)

import type { Commands } from '../command.ts'
import { NO_INTEGER, SYNTAX } from '../errors.ts'
import { runSubcommand, type Subcommands } from '../parts.ts'
import { decodeLatin1, parseInteger } from '../protocol/number.ts'
import { OK } from '../protocol/reply.ts'
import type { Client } from '../server/client.ts'
import { copyOf, STREAM } from '../values.ts'
import { Group, READ_UNKNOWN } from './group.ts'
import { INVALID_ID, parseBound, parseId } from './id.ts'
import { noGroupError } from './lookup.ts'
import { Stream } from './stream.ts'

/** XGROUP, which manages consumer groups and their consumers. */
export const STREAM_GROUP_COMMANDS: Commands = {
  xgroup: {
    arity: -2,
    keys: [2, 2, 1],
    isWrite: true,
    run: (client) => runSubcommand(client, 'xgroup', SUBCOMMANDS),
  },
}

const SUBCOMMANDS: Subcommands = {
  create: {
    arity: -5,
    usage: 'CREATE <key> <group> <id|$> [MKSTREAM] [ENTRIESREAD <count>]',
    run: create,
  },
  setid: {
    arity: -5,
    usage: 'SETID <key> <group> <id|$> [ENTRIESREAD <count>]',
    run: setId,
  },
  destroy: {
    arity: 4,
    usage: 'DESTROY <key> <group>',
    run: (client) => {
      const stream = requireStream(client)
      if (stream === undefined) return
      const group = Group.find(stream, copyOf(client.arg(3)))
      group?.destroy()
      client.reply.zeroOrOne(group !== undefined)
    },
  },
  createconsumer: {
    arity: 5,
    usage: 'CREATECONSUMER <key> <group> <consumer>',
    run: (client) => {
      // Check that there is room for the consumer.
      if (client.collectionForWrite(client.arg(2), STREAM) === undefined) return
      const group = requireGroup(client)
      if (group === undefined) return
      const name = copyOf(client.arg(4))
      const isNew = group.consumer(name) === undefined
      group.ensureConsumer(name, Math.floor(client.nowMs))
      client.reply.zeroOrOne(isNew)
    },
  },
  delconsumer: {
    arity: 5,
    usage: 'DELCONSUMER <key> <group> <consumer>',
    run: (client) => {
      const group = requireGroup(client)
      if (group === undefined) return
      const consumer = group.consumer(copyOf(client.arg(4)))
      client.reply.integer(consumer === undefined ? 0 : group.deleteConsumer(consumer))
    },
  },
}

function create(client: Client): undefined {
  const { reply } = client
  const options = parseOptions(client, 'create')
  if (typeof options === 'string') return reply.error(options)
  const items = client.collectionForWrite(client.arg(2), STREAM)
  if (items === undefined) return
  const stream = new Stream(items)
  if (!stream.exists && !options.createsStream) return reply.error(NO_STREAM)
  const startsAtEnd = decodeLatin1(client.arg(4)) === '$'
  const lastId = startsAtEnd ? stream.lastId : parseId(client.arg(4))
  if (lastId === undefined) return reply.error(INVALID_ID)
  const name = copyOf(client.arg(3))
  if (Group.find(stream, name) !== undefined) {
    return reply.error('BUSYGROUP Consumer Group name already exists')
  }
  Group.create(stream, name, lastId, options.readCount)
  reply.raw(OK)
}

function setId(client: Client): undefined {
  const options = parseOptions(client, 'setid')
  if (typeof options === 'string') return client.reply.error(options)
  const stream = requireStream(client)
  if (stream === undefined) return
  const group = requireGroup(client)
  if (group === undefined) return
  const startsAtEnd = decodeLatin1(client.arg(4)) === '$'
  const lastId = startsAtEnd ? stream.lastId : parseBound(client.arg(4), 0n)
  if (lastId === undefined) return client.reply.error(INVALID_ID)
  group.lastId = lastId
  group.readCount = options.readCount
  group.save()
  client.reply.raw(OK)
}

type Options = { readonly readCount: number; readonly createsStream: boolean }

function parseOptions(client: Client, subcommand: 'create' | 'setid'): Options | string {
  let readCount = READ_UNKNOWN
  let createsStream = false
  for (let at = 5; at < client.count; at++) {
    const option = decodeLatin1(client.arg(at)).toLowerCase()
    if (option === 'mkstream' && subcommand === 'create') createsStream = true
    else if (option === 'entriesread' && at + 1 < client.count) {
      const value = parseInteger(client.arg(++at))
      if (value === undefined) return NO_INTEGER
      if (value < READ_UNKNOWN) return 'ERR value for ENTRIESREAD must be positive or -1'
      readCount = Number(value)
    } else return SYNTAX
  }
  return { readCount, createsStream }
}

/** Returns the request's stream. Replies with an error and returns undefined if there is none. */
function requireStream(client: Client): Stream | undefined {
  const items = client.collection(client.arg(2), STREAM)
  if (items === undefined) return undefined
  const stream = new Stream(items)
  if (!stream.exists) return client.reply.error(NO_STREAM)
  return stream
}

/** Returns the request's group. Replies with an error and returns undefined if there is none. */
function requireGroup(client: Client): Group | undefined {
  const stream = requireStream(client)
  if (stream === undefined) return undefined
  const [key, name] = [client.arg(2), client.arg(3)]
  const group = Group.find(stream, copyOf(name))
  if (group === undefined) return client.reply.error(noGroupError(key, name))
  return group
}

const NO_STREAM =
  'ERR The XGROUP subcommand requires the key to exist. Note that for CREATE you may want to use the MKSTREAM option to create an empty stream automatically.'

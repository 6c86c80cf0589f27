import { utf8 } from '../../../base/bytes.ts'
import { spanOf } from '../../engine.ts'
import type { Commands } from '../command.ts'
import { SYNTAX } from '../errors.ts'
import { decodeLatin1 } from '../protocol/number.ts'
import { OK } from '../protocol/reply.ts'
import type { Client } from '../server/client.ts'
import { decodeUtf8 } from '../values.ts'
import { setName } from './client.ts'

/** Connection commands. The commands marked `isOpen` work before authentication. */
export const CONNECTION_COMMANDS: Commands = {
  hello: { arity: -1, isLocal: true, isOpen: true, run: hello },
  auth: {
    arity: -2,
    isLocal: true,
    isOpen: true,
    run: (client) => {
      if (client.count > 3) return client.reply.error(SYNTAX)
      const name = client.count === 3 ? decodeUtf8(client.arg(1)) : DEFAULT_USER
      const password = decodeUtf8(client.arg(client.count - 1))
      if (authenticate(client, name, password)) client.reply.raw(OK)
    },
  },
  quit: {
    arity: -1,
    isLocal: true,
    isOpen: true,
    isImmediate: true,
    run: (client) => {
      client.isLeaving = true
      client.reply.raw(OK)
    },
  },
  reset: {
    arity: 1,
    isLocal: true,
    isOpen: true,
    isImmediate: true,
    run: (client) => {
      client.reset()
      client.reply.status('RESET')
    },
  },
  ping: { arity: -1, isForScripts: true, isLocal: true, run: ping },
  echo: {
    arity: 2,
    isForScripts: true,
    isLocal: true,
    run: (client) => client.reply.span(client.arg(1)),
  },
  select: {
    arity: 2,
    isForScripts: true,
    isLocal: true,
    run: (client) => {
      const database = decodeUtf8(client.arg(1))
      if (!client.canSelect(database)) {
        const isNumber = /^\d+$/.test(database)
        const message = isNumber
          ? 'ERR DB index is out of range'
          : 'ERR invalid DB index: there is no cache of that name'
        return client.reply.error(message)
      }
      if (!client.mayWait && client.cacheOf(database) === undefined) {
        return client.reply.error(`ERR the cache '${database}' is served by another node`)
      }
      client.select(database)
      client.reply.raw(OK)
    },
  },
  'aether.too-large': {
    arity: 1,
    isLocal: true,
    isOpen: true,
    isImmediate: true,
    run: (client) => {
      const limit = `${Math.floor(client.service.valueBytesMax / 1_024 ** 2)} MB`
      client.reject(
        `ERR a value is limited to ${limit}, and a request is limited to twice that size`,
      )
    },
  },
}

/**
 * Placeholder for a request that was too large to read. Running it as a command keeps the error in
 * reply order, and aborts an open transaction on whichever node holds it.
 */
export const TOO_LARGE_REQUEST = { args: [spanOf(utf8('aether.too-large'))], count: 1 }

const DEFAULT_USER = 'default'

/**
 * Authenticates the client. Returns false if it has replied with an error, or if the request must
 * wait for a token check.
 */
function authenticate(client: Client, name: string, password: string): boolean {
  const result = client.service.userOf(name, password)
  if (result === undefined || typeof result === 'string') {
    // Some clients match the exact text of Redis.
    const message = 'WRONGPASS invalid username-password pair or user is disabled.'
    client.reply.error(result === undefined ? message : `${message} ${result}`)
    return false
  }
  if ('space' in result) {
    client.setUser(result)
    return true
  }
  // The token cannot be verified yet.
  const { asked: pendingCheck, detail } = result
  if (pendingCheck !== undefined && client.mayWait) client.tokenCheck = pendingCheck
  else client.reply.error(`TRYAGAIN ${detail}`)
  return false
}

function hello(client: Client): undefined {
  const version = client.count > 1 ? decodeLatin1(client.arg(1)) : `${client.reply.version}`
  if (version !== '2' && version !== '3') {
    return client.reply.error('NOPROTO unsupported protocol version')
  }
  let name: string | undefined
  for (let at = 2; at < client.count; at++) {
    const option = decodeLatin1(client.arg(at)).toLowerCase()
    if (option === 'auth' && at + 2 < client.count) {
      const [user, password] = [decodeUtf8(client.arg(at + 1)), decodeUtf8(client.arg(at + 2))]
      if (!authenticate(client, user, password)) return
      at += 2
    } else if (option === 'setname' && at + 1 < client.count) {
      name = decodeUtf8(client.arg(++at))
    } else {
      return client.reply.error(`ERR Syntax error in HELLO option '${option}'`)
    }
  }
  if (client.user === undefined) {
    const hint =
      'HELLO must be called with the client already authenticated, otherwise the HELLO <proto> AUTH <user> <pass> option can be used to authenticate the client and select the RESP protocol version at the same time'
    return client.reply.error(`NOAUTH ${hint}`)
  }
  if (name !== undefined && !setName(client, name)) return
  client.reply.version = version === '3' ? 3 : 2
  replyServerProperties(client)
}

/** Writes the reply of HELLO. */
function replyServerProperties({ reply, service, id }: Client): undefined {
  const properties = Object.entries({
    server: 'redis',
    version: service.redisVersion,
    proto: reply.version,
    id,
    mode: 'standalone',
    role: 'master',
    modules: [],
  })
  reply.map(properties.length)
  for (const [name, value] of properties) {
    reply.text(name)
    if (typeof value === 'string') reply.text(value)
    else if (typeof value === 'number') reply.integer(value)
    else reply.array(0)
  }
}

function ping(client: Client): undefined {
  const { reply } = client
  if (client.count > 2) return reply.error("ERR wrong number of arguments for 'ping' command")
  if (client.isSubscribed && reply.version === 2) {
    reply.array(2)
    reply.text('pong')
    if (client.count === 2) reply.span(client.arg(1))
    else reply.text('')
  } else if (client.count === 2) {
    reply.span(client.arg(1))
  } else {
    reply.status('PONG')
  }
}

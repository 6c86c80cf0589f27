import { type Span, spanOf } from '../../engine.ts'
import type { Commands } from '../command.ts'
import { OK } from '../protocol/reply.ts'
import type { Client } from '../server/client.ts'
import { copyOf } from '../values.ts'

/** Transaction commands. EXEC runs the queued requests without any other request in between. */
export const TRANSACTION_COMMANDS: Commands = {
  multi: {
    arity: 1,
    isImmediate: true,
    run: (client) => {
      if (client.queue !== undefined) return client.reply.error('ERR MULTI calls can not be nested')
      client.queue = []
      client.reply.raw(OK)
    },
  },
  exec: { arity: 1, isImmediate: true, run: exec },
  discard: {
    arity: 1,
    isImmediate: true,
    run: (client) => {
      if (client.queue === undefined) return client.reply.error('ERR DISCARD without MULTI')
      client.leaveTransaction()
      client.reply.raw(OK)
    },
  },
  watch: {
    arity: -2,
    isImmediate: true,
    run: (client) => {
      if (client.queue !== undefined) {
        return client.reply.error('ERR WATCH inside MULTI is not allowed')
      }
      for (let at = 1; at < client.count; at++) {
        watch(client, spanOf(copyOf(client.arg(at))))
      }
      client.reply.raw(OK)
    },
  },
  unwatch: {
    arity: 1,
    run: (client) => {
      client.unwatch()
      client.reply.raw(OK)
    },
  },
}

function watch(client: Client, key: Span): void {
  const { cache } = client
  const existed = cache.engine.peek(key) !== 0
  client.watched.push({
    end: cache.watch(key, client),
    hasDisappeared: () => existed && cache.engine.peek(key) === 0,
  })
}

function exec(client: Client): undefined {
  const { queue, isTransactionAborted, isTouched, watched } = client
  if (queue === undefined) return client.reply.error('ERR EXEC without MULTI')
  const hasChanged = isTouched || watched.some((key) => key.hasDisappeared())
  client.leaveTransaction()
  if (isTransactionAborted) {
    return client.reply.error('EXECABORT Transaction discarded because of previous errors.')
  }
  if (hasChanged) return client.reply.nullArray()
  client.reply.array(queue.length)
  client.mayWait = false
  for (const args of queue) {
    client.args = args
    client.count = args.length
    client.service.run(client)
  }
  client.mayWait = true
}

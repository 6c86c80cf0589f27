import { bytesOfText } from '../byte-text.ts'
import { type Run, Table, type Value } from '../lua/index.ts'
import { INT64_LIMIT, INT64_MIN } from './protocol/number.ts'
import type { Reply } from './protocol/reply.ts'

/** Replies with a script's return value, using the conversion rules of Redis 7. */
export function replyWith(run: Run, reply: Reply, value: Value): undefined {
  run.spend(ITEM_STEPS)
  if (typeof value === 'number') return reply.integer(toInt64(value))
  if (typeof value === 'string') return replyWithText(run, reply, value)
  if (typeof value === 'boolean' && run.protocol === 3) return reply.boolean(value)
  if (value === true) return reply.integer(1)
  if (!(value instanceof Table)) return reply.null()
  run.enter(REPLY_LEVELS)
  replyWithTable(run, reply, value)
  run.leave(REPLY_LEVELS)
}

function replyWithText(run: Run, reply: Reply, text: string): undefined {
  run.chargeString(text.length)
  reply.bulk(bytesOfText(text))
}

/**
 * Replies with a table: as an array, unless a field such as `err` or `map` selects another type.
 */
function replyWithTable(run: Run, reply: Reply, table: Table): undefined {
  const [error, status, double] = [table.get('err'), table.get('ok'), table.get('double')]
  if (typeof error === 'string') return reply.error(error)
  if (typeof status === 'string') return reply.status(oneLine(status))
  if (typeof double === 'number') return reply.double(double)
  const [digits, verbatim] = [table.get('big_number'), table.get('verbatim_string')]
  if (typeof digits === 'string') return reply.bigNumber(oneLine(digits))
  if (verbatim instanceof Table) {
    const [format, text] = [verbatim.get('format'), verbatim.get('string')]
    if (typeof format === 'string' && typeof text === 'string') {
      run.chargeString(text.length)
      return reply.verbatim(format, bytesOfText(text))
    }
  }
  const [map, set] = [table.get('map'), table.get('set')]
  if (map instanceof Table) return replyWithPairs(run, reply, map, 'map')
  if (set instanceof Table) return replyWithPairs(run, reply, set, 'set')
  let count = 0
  while (table.get(count + 1) !== undefined) count++
  run.spend(count)
  reply.array(count)
  for (let index = 1; index <= count; index++) replyWith(run, reply, table.get(index))
}

/** Replies with a table as a map, or with the table's keys as a set. */
function replyWithPairs(run: Run, reply: Reply, table: Table, kind: 'map' | 'set'): undefined {
  run.spend(table.positionCount)
  const positions: number[] = []
  for (
    let position = table.nextPosition(0);
    position !== 0;
    position = table.nextPosition(position)
  ) {
    positions.push(position)
  }
  reply[kind](positions.length)
  for (const position of positions) {
    replyWith(run, reply, table.keyAt(position))
    if (kind === 'map') replyWith(run, reply, table.valueAt(position))
  }
}

function oneLine(text: string): string {
  return text.replace(/[\r\n]/g, ' ')
}

/**
 * Truncates a number to a 64-bit integer. Overflow gives the smallest integer, like a cast in C on
 * x86.
 */
function toInt64(number: number): number | bigint {
  if (Number.isSafeInteger(number)) return number
  return Math.abs(number) < INT64_LIMIT ? BigInt(Math.trunc(number)) : INT64_MIN
}

/**
 * Steps charged per value. They bound the reply of nested tables that share subtables, which can
 * grow exponentially.
 */
const ITEM_STEPS = 4
/** Stack levels charged per nested table. */
const REPLY_LEVELS = 6

import { bytesOfText } from '../byte-text.ts'
import { type Run, Table, type Value } from '../lua/index.ts'
import type { Reply } from './protocol/reply.ts'

/** Answers with what a script has returned, converted as Redis 7 does. */
export function replyWith(run: Run, reply: Reply, value: Value): undefined {
  run.spend(ITEM_STEPS)
  if (typeof value === 'number') return reply.integer(wholeOf(value))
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

/** A table is a list, unless a field names another kind. */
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
  for (let place = 1; place <= count; place++) replyWith(run, reply, table.get(place))
}

/** The members of a set are the keys of its table. */
function replyWithPairs(run: Run, reply: Reply, table: Table, kind: 'map' | 'set'): undefined {
  run.spend(table.positionCount)
  const places: number[] = []
  for (let place = table.nextPosition(0); place !== 0; place = table.nextPosition(place)) {
    places.push(place)
  }
  reply[kind](places.length)
  for (const place of places) {
    replyWith(run, reply, table.keyAt(place))
    if (kind === 'map') replyWith(run, reply, table.valueAt(place))
  }
}

function oneLine(text: string): string {
  return text.replace(/[\r\n]/g, ' ')
}

/** In 64 bits, as C cuts it. */
function wholeOf(number: number): number | bigint {
  if (Number.isSafeInteger(number)) return number
  return Math.abs(number) < 2 ** 63 ? BigInt(Math.trunc(number)) : -(2n ** 63n)
}

/** A table may have itself as an item, twice. */
const ITEM_STEPS = 4
/** What a table in another takes of the stack. */
const REPLY_LEVELS = 6

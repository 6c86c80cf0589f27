import { badArgument, integerArg, textArg } from './arguments.ts'
import { MessageReader } from './message-reader.ts'
import { packValue } from './message-writer.ts'
import type { Run } from './run.ts'
import { MultiValue, type Native, type Value } from './values.ts'

/** The `cmsgpack` library. */
export const MESSAGE_LIBRARY: Readonly<Record<string, Native>> = {
  pack: (run, args) => {
    // Index -1 makes the message say `bad argument #0`, as in Redis.
    if (args.length === 0) throw badArgument(run, -1, 'MessagePack pack needs input.')
    return args.reduce((text: string, value) => run.append(text, packValue(run, value)), '')
  },
  unpack: (run, args) =>
    new MultiValue(unpackValues(run, args, 0, Number.POSITIVE_INFINITY).values),
  unpack_one: (run, args) => {
    const start = integerArg(run, args, 1, 0)
    return unpackWithOffset(run, args, start, 1)
  },
  unpack_limit: (run, args) => {
    const count = integerArg(run, args, 1)
    const start = integerArg(run, args, 2, 0)
    return unpackWithOffset(run, args, start, count)
  },
}

/**
 * Unpacks up to `count` values. They are preceded by the next offset, or -1 at the end of input.
 */
function unpackWithOffset(
  run: Run,
  args: readonly Value[],
  start: number,
  count: number,
): MultiValue {
  const { values, end } = unpackValues(run, args, start, count)
  return new MultiValue([end, ...values])
}

function unpackValues(run: Run, args: readonly Value[], start: number, count: number) {
  const text = textArg(run, args, 0)
  if (start < 0 || start > text.length) {
    throw run.fault(`Start offset ${start} greater than input length ${text.length}.`)
  }
  const reader = new MessageReader(run, text, start)
  const values: Value[] = []
  while (!reader.isAtEnd && values.length < count) values.push(reader.value())
  return { values, end: reader.isAtEnd ? -1 : reader.at }
}

import { badArgument, integerArg, textArg } from './arguments.ts'
import { MessageReader } from './message-reader.ts'
import { packed } from './message-writer.ts'
import type { Run } from './run.ts'
import { type Native, Several, type Value } from './values.ts'

/** `cmsgpack` */
export const MESSAGE_LIBRARY: Readonly<Record<string, Native>> = {
  pack: (run, args) => {
    if (args.length === 0) throw badArgument(run, -1, 'MessagePack pack needs input.')
    return args.reduce((text: string, value) => run.append(text, packed(run, value)), '')
  },
  unpack: (run, args) => new Several(unpacked(run, args, 0, Number.POSITIVE_INFINITY).values),
  unpack_one: (run, args) => partly(run, args, 1, integerArg(run, args, 1, 0)),
  unpack_limit: (run, args) =>
    partly(run, args, integerArg(run, args, 1), integerArg(run, args, 2, 0)),
}

/** First where the rest begins, or -1. */
function partly(run: Run, args: readonly Value[], count: number, start: number): Several {
  const { values, end } = unpacked(run, args, start, count)
  return new Several([end, ...values])
}

function unpacked(run: Run, args: readonly Value[], start: number, count: number) {
  const text = textArg(run, args, 0)
  if (start < 0 || start > text.length) {
    throw run.fault(`Start offset ${start} greater than input length ${text.length}.`)
  }
  const reader = new MessageReader(run, text, start)
  const values: Value[] = []
  while (!reader.isAtEnd && values.length < count) values.push(reader.value())
  return { values, end: reader.isAtEnd ? -1 : reader.at }
}

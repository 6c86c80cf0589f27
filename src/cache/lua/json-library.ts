import { badArgument, integerArg, textArg } from './arguments.ts'
import { JsonReader } from './json-reader.ts'
import { JsonWriter } from './json-writer.ts'
import { MultiValue, type Native, NULL, type Value } from './values.ts'

/** The `cjson` library. */
export const JSON_LIBRARY: Readonly<Record<string, Value>> = {
  _NAME: 'cjson',
  null: NULL,
  encode: (run, args) => {
    if (args.length === 1) return new JsonWriter(run).write(args[0])
    throw badArgument(run, 0, 'expected 1 argument')
  },
  decode: (run, args) => {
    if (args.length === 1) return new JsonReader(run, textArg(run, args, 0)).read()
    throw badArgument(run, 0, 'expected 1 argument')
  },
  encode_max_depth: settingAccessor('encodeDepth', 1_000),
  decode_max_depth: settingAccessor('decodeDepth', 1_000),
  encode_number_precision: settingAccessor('digits', 16),
  encode_sparse_array: (run, args) => {
    const { json } = run
    if (args[0] !== undefined) json.convertsSparse = args[0] === true
    json.sparseRatio = integerArg(run, args, 1, json.sparseRatio)
    json.sparseSafe = integerArg(run, args, 2, json.sparseSafe)
    return new MultiValue([json.convertsSparse, json.sparseRatio, json.sparseSafe])
  },
  // Accepted for compatibility. This implementation has no buffer to keep.
  encode_keep_buffer: () => true,
}

/** Creates a function that returns a setting, and first changes it if given a value in 1..`max`. */
function settingAccessor(name: 'encodeDepth' | 'decodeDepth' | 'digits', max: number): Native {
  return (run, args) => {
    const value = integerArg(run, args, 0, run.json[name])
    if (value < 1 || value > max) {
      throw badArgument(run, 0, `expected integer between 1 and ${max}`)
    }
    run.json[name] = value
    return value
  }
}

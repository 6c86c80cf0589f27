import type { PartitionId } from '../../base/ids.ts'
import type { Engine } from '../../storage/index.ts'
import { decodeEntry } from './entry.ts'
import { keyAfter, prefixEnd, spacePrefix } from './key.ts'

/** Values held in memory at a time; of the largest ones that is 16 MiB. */
const VALUES_STEP = 64

/** The values of a space in one partition of the engine. Not one state under writes. */
export async function* valuesIn(
  engine: Engine,
  partition: PartitionId,
  space: string,
): AsyncGenerator<Uint8Array> {
  const prefix = spacePrefix(partition, space)
  const lt = prefixEnd(prefix)
  for (let gte = prefix; ; ) {
    const found = await engine.scan({ gte, lt, limit: VALUES_STEP })
    for (const { value: bytes } of found) {
      const { value } = decodeEntry(bytes)
      if (value !== undefined) yield value
    }
    const last = found.at(-1)
    if (last === undefined || found.length < VALUES_STEP) return
    gte = keyAfter(last.key)
  }
}

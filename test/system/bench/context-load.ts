/**
 * The load of `npm run bench -- context`: on the node's own ports, or as a process, through a
 * context.
 */
import { randomBytes, randomUUID } from 'node:crypto'
import { ServiceClient } from '../../../src/slice/context/client/service-client.driver.ts'

const VALUE = randomBytes(200_000)
const PIECE = randomBytes(1_000_000)

/** Each moves about `megabytes`. */
const LOADS = {
  '200 KB writes, one at a time': ({ map }, megabytes) => write(map, megabytes, 1),
  '200 KB writes, eight at a time': ({ map }, megabytes) => write(map, megabytes, 8),
  'a blob, put and read': putAndRead,
}

export const LOAD_NAMES = Object.keys(LOADS)

/** Resolves with megabytes a second. */
export async function runLoad(ports, { name, megabytes }): Promise<number> {
  const startMs = performance.now()
  await LOADS[name](ports, megabytes)
  return megabytes / ((performance.now() - startMs) / 1_000)
}

/** As a log does: a ring of keys under one partition key. */
async function write(map, megabytes, atOnce) {
  const space = map.space('bench')
  let left = (megabytes * 1e6) / VALUE.length
  const writer = async () => {
    while (left-- > 0) {
      // A new buffer each time: the map takes ownership of a value.
      const operation = { kind: 'put', sortKey: `${left % 64}`, value: Buffer.from(VALUE) }
      unwrap(await space.write('log', [operation], { requestId: randomUUID() }))
    }
  }
  await Promise.all(Array.from({ length: atOnce }, writer))
}

async function putAndRead({ blobs }, megabytes) {
  async function* source() {
    for (let count = 0; count < megabytes; count++) yield* [randomBytes(16), PIECE]
  }
  const { digest, reference } = unwrap(await blobs.put(source()))
  const reader = unwrap(await blobs.get(digest))
  while (unwrap(await reader.next()) !== undefined);
  reader.close()
  unwrap(await blobs.release(digest, reference))
}

function unwrap(result) {
  if (!result.ok) throw new Error(JSON.stringify(result.error))
  return result.value
}

if (import.meta.main) {
  const client = new ServiceClient(
    { url: process.argv[2], token: 'bench', service: 'bench', log: console },
    {},
  )
  process.on('message', async (load) => process.send(await runLoad(client, load)))
  process.on('disconnect', () => process.exit(0))
}

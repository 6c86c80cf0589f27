/** The store without HTTP. */
import { Digester } from '../../src/files/protocol/checksum.ts'
import { readObject } from '../../src/files/store/object-reader.ts'

export const ALWAYS = () => ({ ok: true })

export function sourceOf(bytes: Uint8Array) {
  const digester = new Digester(undefined)
  digester.update(bytes)
  const value = digester.finish()
  return { sizeBytes: bytes.length, pieces: () => [bytes], verify: () => ({ ok: true, value }) }
}

export function putBytes(store, name, bytes: Uint8Array) {
  return store.objects.put(name, sourceOf(bytes), { metadata: {}, precondition: ALWAYS })
}

/** Throws when the object cannot be read to its end. */
export async function readBytes(store, object): Promise<Buffer> {
  const pieces = []
  const range = { start: 0, end: object.record.sizeBytes }
  for await (const piece of readObject(store.partition, object, range)) {
    if (!piece.ok) throw new Error(piece.error.detail)
    pieces.push(Buffer.from(piece.value))
  }
  return Buffer.concat(pieces)
}

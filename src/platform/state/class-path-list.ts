/**
 * Encodes the jar list of a class path. The list is stored as a blob, since it is too large for the
 * control state.
 */
import { concat, utf8 } from '../../base/bytes.ts'
import type { Digest } from '../../base/ids.ts'
import type { BlobStore } from '../../base/port.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { decodeRecord, encodeRecord, type Jar } from './records.ts'

export function encodeClassPathList(jars: readonly Jar[]): Uint8Array {
  return utf8(encodeRecord({ jars }))
}

/** Returns the jars in class path order, or undefined if the list has a newer format. */
export function decodeClassPathList(bytes: Uint8Array): readonly Jar[] | undefined {
  return decodeRecord<{ jars: readonly Jar[] }>(new TextDecoder('utf-8').decode(bytes))?.jars
}

export async function readClassPathList(
  blobs: BlobStore,
  digest: Digest,
): Promise<Result<readonly Jar[], string>> {
  const fail = (why: string) => err(`its dependency list is ${why}`)
  const opened = await blobs.get(digest)
  if (!opened.ok) return fail(opened.error.kind)
  const pieces: Uint8Array[] = []
  try {
    for (;;) {
      const piece = await opened.value.next()
      if (!piece.ok) return fail(piece.error.kind)
      if (piece.value === undefined) break
      pieces.push(Uint8Array.from(piece.value))
    }
  } finally {
    opened.value.close()
  }
  const jars = decodeClassPathList(concat(pieces))
  return jars === undefined ? fail('from a newer version of Aether') : ok(jars)
}

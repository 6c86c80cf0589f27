/**
 * Merges `pieces` into blocks of `blockBytes`, so that thousands of small files need no more writes
 * than one file of the same total size. Each block is a newly allocated buffer, and the last block
 * may be shorter.
 */
export async function* inBlocks(
  pieces: AsyncIterable<Uint8Array>,
  blockBytes: number,
): AsyncGenerator<Uint8Array, undefined> {
  let block = new Uint8Array(blockBytes)
  let filled = 0
  for await (const piece of pieces) {
    for (let offset = 0; offset < piece.length;) {
      const chunk = piece.subarray(offset, offset + blockBytes - filled)
      block.set(chunk, filled)
      filled += chunk.length
      offset += chunk.length
      if (filled < blockBytes) continue
      yield block
      block = new Uint8Array(blockBytes)
      filled = 0
    }
  }
  if (filled > 0) yield block.subarray(0, filled)
}

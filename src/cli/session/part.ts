import { createHash } from 'node:crypto'
import { createReadStream } from 'node:fs'
import { err, ok, type Result } from '../../base/result.ts'
import { type Failure, fileFailure, refused } from '../../client/failure.ts'

/** One file of a deployment, with its digests in lowercase hex. `open` may be called repeatedly. */
export type Part = {
  /** The path within the repository. */
  readonly path: string
  readonly sizeBytes: number
  readonly sha1: string
  readonly sha256: string
  open(): AsyncIterable<Uint8Array>
}

/** Creates a part from bytes in memory. */
export function partOfBytes(path: string, bytes: Uint8Array): Part {
  const digest = (algorithm: string) => createHash(algorithm).update(bytes).digest('hex')
  return {
    path,
    sizeBytes: bytes.length,
    sha1: digest('sha1'),
    sha256: digest('sha256'),
    async *open() {
      yield bytes
    },
  }
}

/**
 * Reads `file` to compute its digests, and creates a part that reads it again each time it is
 * opened. Fails if the file is empty.
 */
export async function partOfFile(path: string, file: string): Promise<Result<Part, Failure>> {
  const [sha1, sha256] = [createHash('sha1'), createHash('sha256')]
  let sizeBytes = 0
  try {
    for await (const chunk of createReadStream(file) as AsyncIterable<Buffer>) {
      sha1.update(chunk)
      sha256.update(chunk)
      sizeBytes += chunk.length
    }
  } catch (error) {
    return err(fileFailure(file, error))
  }
  if (sizeBytes === 0) return err(refused(`${file} is empty`))
  return ok({
    path,
    sizeBytes,
    sha1: sha1.digest('hex'),
    sha256: sha256.digest('hex'),
    open: () => readExactly(file, sizeBytes),
  })
}

/**
 * Reads `sizeBytes` bytes of a file. Throws if the file has shrunk, because its length has already
 * been sent to the server.
 */
async function* readExactly(file: string, sizeBytes: number): AsyncGenerator<Uint8Array> {
  let remainingBytes = sizeBytes
  for await (const chunk of createReadStream(file, { end: sizeBytes - 1 })) {
    remainingBytes -= (chunk as Buffer).length
    yield chunk as Buffer
  }
  if (remainingBytes > 0) throw new Error('the file changed while it was being read')
}

import type {
  Blob,
  BlobExpectation,
  Interrupted,
  NoSpace,
  OutcomeUnknown,
  PutRefusal,
  SizeMismatch,
  TooLarge,
  Unavailable,
} from '../../base/port.ts'
import { err, ok, type Result } from '../../base/result.ts'
import type { BlobUpload } from './blob-upload.driver.ts'

type Received = { readonly blob: Blob; readonly pages: readonly Uint8Array[] }

/**
 * Reads the whole source into the upload, seals its chunks, and checks the expected size and
 * digest.
 */
export async function receive(
  upload: BlobUpload,
  bytes: AsyncIterable<Uint8Array>,
  expected: BlobExpectation & { readonly maxBytes: number },
): Promise<Result<Received, Exclude<PutRefusal, OutcomeUnknown>>> {
  const appended = await consumeSource(upload, bytes, expected)
  if (!appended.ok) return appended
  if (expected.sizeBytes !== undefined && upload.sizeBytes !== expected.sizeBytes) {
    return err({ kind: 'size-mismatch', actual: upload.sizeBytes })
  }
  const finished = await upload.finish()
  if (!finished.ok) return finished
  const { digest } = finished.value.blob
  if (expected.digest !== undefined && digest !== expected.digest) {
    return err({ kind: 'digest-mismatch', actual: digest })
  }
  return finished
}

async function consumeSource(
  upload: BlobUpload,
  bytes: AsyncIterable<Uint8Array>,
  expected: BlobExpectation & { readonly maxBytes: number },
): Promise<Result<void, SizeMismatch | TooLarge | Interrupted | Unavailable | NoSpace>> {
  const source = bytes[Symbol.asyncIterator]()
  let isAtEnd = false
  try {
    for (;;) {
      const piece = await nextPiece(source)
      if (!piece.ok) return piece
      isAtEnd = piece.value === undefined
      if (piece.value === undefined) return ok(undefined)
      const sizeError = checkSize(upload.sizeBytes + piece.value.length, expected)
      if (sizeError !== undefined) return err(sizeError)
      const appended = await upload.take(piece.value)
      if (!appended.ok) return appended
    }
  } finally {
    // Ignore errors from closing the source, since the result is already determined.
    if (!isAtEnd) await source.return?.().catch(() => {})
  }
}

async function nextPiece(
  source: AsyncIterator<Uint8Array>,
): Promise<Result<Uint8Array | undefined, Interrupted>> {
  try {
    const step = await source.next()
    return ok(step.done ? undefined : step.value)
  } catch (error) {
    return err({ kind: 'interrupted', reason: error instanceof Error ? error.message : 'cut' })
  }
}

function checkSize(
  sizeBytes: number,
  expected: BlobExpectation & { readonly maxBytes: number },
): SizeMismatch | TooLarge | undefined {
  if (sizeBytes > expected.maxBytes) return { kind: 'too-large', limitBytes: expected.maxBytes }
  if (expected.sizeBytes === undefined || sizeBytes <= expected.sizeBytes) return undefined
  return { kind: 'size-mismatch', actual: sizeBytes }
}

import { PassThrough, pipeline, type Readable } from 'node:stream'
import type busboy from 'busboy'

/** A part of a `multipart/form-data` body: a field with its value, or a file. */
export type FormPart =
  | { readonly name: string | undefined; readonly content: string; readonly isTruncated: boolean }
  | {
      readonly name: string | undefined
      readonly content: Readable
      readonly fileName: string | undefined
    }

/**
 * Streams the parts of a form. An unread file blocks all later parts, which bounds the memory use.
 */
export function formParts(
  body: AsyncIterable<Uint8Array>,
  form: busboy.Busboy,
): AsyncIterable<FormPart> {
  const parts = new PassThrough({ objectMode: true })
  form.on('field', (name, content, { valueTruncated }) => {
    parts.write({ name, content, isTruncated: valueTruncated })
  })
  form.on('file', (name, content, { filename }) => {
    // A consumer of the file receives the error from the stream. If there is no consumer, the error
    // must not crash the process.
    content.on('error', () => {})
    parts.write({ name, content, fileName: filename })
  })
  form.on('finish', () => parts.end())
  form.on('error', (cause) => parts.destroy(cause as Error))
  // The form may fail after its consumer has stopped, which must not crash the process either.
  parts.on('error', () => {})
  pipeline(copyPieces(body), form, () => {})
  return parts
}

/** Copies each piece, because the parser retains pieces after their memory is reused. */
async function* copyPieces(body: AsyncIterable<Uint8Array>): AsyncGenerator<Buffer> {
  for await (const piece of body) yield Buffer.from(piece)
}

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

/** An unread file holds back everything after it, so only some pieces wait in memory. */
export function formParts(
  body: AsyncIterable<Uint8Array>,
  form: busboy.Busboy,
): AsyncIterable<FormPart> {
  const parts = new PassThrough({ objectMode: true })
  form.on('field', (name, content, { valueTruncated }) => {
    parts.write({ name, content, isTruncated: valueTruncated })
  })
  form.on('file', (name, content, { filename }) => {
    // Readers get the error; without a reader it must not end the process.
    content.on('error', () => {})
    parts.write({ name, content, fileName: filename })
  })
  form.on('finish', () => parts.end())
  form.on('error', (cause) => parts.destroy(cause as Error))
  // As for a file: the form may fail after its reader has left.
  parts.on('error', () => {})
  pipeline(copiesOf(body), form, () => {})
  return parts
}

/** Copies, since the form keeps pieces for longer than they are valid. */
async function* copiesOf(body: AsyncIterable<Uint8Array>): AsyncGenerator<Buffer> {
  for await (const piece of body) yield Buffer.from(piece)
}

import { Readable } from 'node:stream'
import busboy from 'busboy'
import { type FormPart, formParts } from '../base/form-parts.http.ts'
import { ok } from '../base/result.ts'
import type { Form, FormFile } from './protocol/form.ts'
import { refuse, type S3Result } from './refusal.ts'

/** Size limit for form fields, which are read before authentication. S3 allows 20 KB. */
const FIELDS_BYTES_MAX = 32 * 1_024

/** Maximum number of parts that are read, including the file. */
const PARTS_MAX = 128

const NO_FORM = refuse('InvalidArgument', 'A POST to a bucket must be multipart/form-data.')

const NO_FILE = refuse('InvalidArgument', 'The form has no field named file.')

const MALFORMED = refuse(
  'MalformedPOSTRequest',
  'The multipart/form-data body is malformed or truncated.',
)

const FIELDS_TOO_LARGE = refuse(
  'MaxPostPreDataLengthExceededError',
  `A form can have at most ${PARTS_MAX - 1} fields and ${FIELDS_BYTES_MAX} bytes before ` +
    'the file. The file needs a file name: curl -F file=@photo.jpg',
)

/** Reads a form up to its file, and passes it to `use`. As in S3, later fields are ignored. */
export async function withForm<Value>(
  contentType: string,
  body: AsyncIterable<Uint8Array>,
  use: (form: Form) => Promise<S3Result<Value>>,
): Promise<S3Result<Value>> {
  const parser = parserFor(contentType)
  if (parser === undefined) return NO_FORM
  const pieces = body[Symbol.asyncIterator]()
  // Hide the iterator's `return` method, so that the rest of the body can still be drained after
  // the parser stops.
  const unclosable = { [Symbol.asyncIterator]: () => ({ next: () => pieces.next() }) }
  const parts = formParts(unclosable, parser)[Symbol.asyncIterator]()
  try {
    const form = await readUpToFile(parts).catch(() => MALFORMED)
    return form.ok ? await use(form.value) : form
  } finally {
    parser.destroy()
    void drain(unclosable)
  }
}

/** Drains the body. A browser shows the response only after it has sent the whole form. */
async function drain(pieces: AsyncIterable<Uint8Array>): Promise<void> {
  for await (const _ of pieces) {
    // Each piece is dropped.
  }
}

function parserFor(contentType: string): busboy.Busboy | undefined {
  if (!/^multipart\/form-data\b/i.test(contentType)) return undefined
  // The parser silently skips excess parts, so `readUpToFile` must reach its own limit first.
  const limits = { parts: PARTS_MAX + 1, fieldSize: FIELDS_BYTES_MAX }
  try {
    return busboy({ headers: { 'content-type': contentType }, limits, defParamCharset: 'utf8' })
  } catch {
    return undefined
  }
}

async function readUpToFile(parts: AsyncIterator<FormPart>): Promise<S3Result<Form>> {
  const fields = new Map<string, string>()
  let sizeBytes = 0
  for (let count = 0; count < PARTS_MAX; count++) {
    const { done, value: part } = await parts.next()
    if (done) return NO_FILE
    if ('isTruncated' in part && part.isTruncated) return FIELDS_TOO_LARGE
    const name = part.name?.toLowerCase() ?? ''
    if (name === 'file') return ok({ fields, file: fileOf(part) })
    // Some libraries give every field a file name, so a field may arrive as a stream.
    const pieces: Buffer[] = []
    sizeBytes += name.length
    for await (const piece of streamOf(part)) {
      sizeBytes += piece.length
      if (sizeBytes > FIELDS_BYTES_MAX) return FIELDS_TOO_LARGE
      pieces.push(piece)
    }
    if (fields.has(name)) return refuse('InvalidArgument', `The form has ${name} twice.`)
    fields.set(name, Buffer.concat(pieces).toString())
  }
  return FIELDS_TOO_LARGE
}

function fileOf(part: FormPart): FormFile {
  const fileName = 'fileName' in part ? part.fileName : undefined
  let isComplete = false
  return {
    name: fileName ?? '',
    async *pieces() {
      try {
        yield* streamOf(part)
        isComplete = true
      } catch {
        // The reader detects the failure through `isComplete`.
      }
    },
    isComplete: () => isComplete,
  }
}

function streamOf({ content }: FormPart): AsyncIterable<Buffer> {
  return typeof content === 'string' ? Readable.from([Buffer.from(content)]) : content
}

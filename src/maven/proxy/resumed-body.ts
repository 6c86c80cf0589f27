import type { Result } from '../../base/result.ts'
import type { RemoteAnswer } from '../../slice/index.ts'

/** A connection that breaks this often is the fault of more than a moment. */
const RESUMES_MAX = 5

/**
 * The body of an answer. If the connection breaks in the middle, `get` asks for the rest, on the
 * condition that the file is still the same.
 */
export async function* resumedBody(
  answer: RemoteAnswer,
  get: (headers: Readonly<Record<string, string>>) => Promise<Result<RemoteAnswer, unknown>>,
): AsyncGenerator<Uint8Array> {
  const validator = validatorOf(answer)
  let { body } = answer
  let receivedBytes = 0
  for (let resumes = 0; ; resumes++) {
    try {
      for await (const piece of body) {
        receivedBytes += piece.length
        yield piece
      }
      return
    } catch (cause) {
      if (validator === undefined || receivedBytes === 0 || resumes === RESUMES_MAX) throw cause
      const range = `bytes=${receivedBytes}-`
      const rest = await get({ range, 'if-range': validator })
      if (!rest.ok) throw cause
      const { status, headers, discard } = rest.value
      if (status !== 206 || !headers['content-range']?.startsWith(`bytes ${receivedBytes}-`)) {
        discard()
        throw cause
      }
      body = rest.value.body
    }
  }
}

/** Weak ones do not prove that the bytes are the same (RFC 9110, 13.1.5). */
function validatorOf({ headers }: RemoteAnswer): string | undefined {
  const { etag, 'last-modified': lastModified } = headers
  return etag?.startsWith('"') ? etag : lastModified
}

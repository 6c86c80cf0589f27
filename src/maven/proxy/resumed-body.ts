import type { Result } from '../../base/result.ts'
import type { RemoteResponse } from '../../slice/index.ts'

/** Maximum number of resumptions. A connection that breaks more often has a persistent problem. */
const RESUMES_MAX = 5

/**
 * Yields a response body. If the connection breaks midway, requests the rest through `get`, on the
 * condition that the file is unchanged.
 */
export async function* resumedBody(
  response: RemoteResponse,
  get: (headers: Readonly<Record<string, string>>) => Promise<Result<RemoteResponse, unknown>>,
): AsyncGenerator<Uint8Array> {
  const validator = validatorOf(response)
  let { body } = response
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
      const isRequestedRange =
        status === 206 && headers['content-range']?.startsWith(`bytes ${receivedBytes}-`)
      if (!isRequestedRange) {
        discard()
        throw cause
      }
      body = rest.value.body
    }
  }
}

/**
 * Returns the value for `If-Range`. A weak ETag is skipped, because it does not prove that the
 * bytes are the same (RFC 9110, 13.1.5).
 */
function validatorOf({ headers }: RemoteResponse): string | undefined {
  const { etag, 'last-modified': lastModified } = headers
  return etag?.startsWith('"') ? etag : lastModified
}

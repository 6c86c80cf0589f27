import type { OutgoingHttpHeaders } from 'node:http'
import { ACME_CHALLENGE_PREFIX } from './acme-challenges.ts'

/** The responses to the HTTP-01 challenges of the cluster's own certificate orders. */
export class ChallengeResponses {
  #bodiesByPath: ReadonlyMap<string, string> = new Map()

  use(bodiesByToken: Readonly<Record<string, string>>): void {
    this.#bodiesByPath = new Map(
      Object.entries(bodiesByToken).map(([token, body]) => [ACME_CHALLENGE_PREFIX + token, body]),
    )
  }

  has(path: string): boolean {
    // Checking the size first saves hashing the path of every request.
    return this.#bodiesByPath.size > 0 && this.#bodiesByPath.has(path)
  }

  respond(path: string, response: ChallengeResponse): void {
    const body = this.#bodiesByPath.get(path) ?? ''
    response.writeHead(200, {
      'Content-Type': 'application/octet-stream',
      'Content-Length': Buffer.byteLength(body),
    })
    response.end(body)
  }
}

/** What the responses of HTTP/1 and HTTP/2 have in common. */
type ChallengeResponse = {
  writeHead(status: number, headers: OutgoingHttpHeaders): unknown
  end(body: string): unknown
}

import { once } from 'node:events'
import { createServer } from 'node:http'
import { text } from 'node:stream/consumers'
import { Webhook } from 'standardwebhooks'
import { onTestFinished } from 'vitest'

/** A receiver of webhooks. `statusOf` answers each request; undefined leaves it unanswered. */
export async function startReceiver(statusOf = (_body): number | undefined => 204) {
  const requests = []
  const server = createServer(async (request, response) => {
    const body = await text(request)
    const status = statusOf(body)
    requests.push({ body, headers: request.headers, status })
    if (status !== undefined) response.writeHead(status).end()
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => {
    server.close().closeAllConnections()
  })
  return {
    url: `http://127.0.0.1:${server.address().port}/hook?key=private`,
    requests,
    /** The messages that were answered with 204, verified by the standard's own library. */
    accepted: (secret: string) =>
      requests
        .filter(({ status }) => status === 204)
        .map(({ body, headers }) => new Webhook(secret.trim()).verify(body, headers)),
  }
}

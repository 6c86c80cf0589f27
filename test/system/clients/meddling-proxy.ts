import { once } from 'node:events'
import { createServer, type Server as HttpServer, request } from 'node:http'
import type { AddressInfo } from 'node:net'
import { buffer } from 'node:stream/consumers'
import type { Server } from '../../support/fixture/server.ts'

type Passing = { readonly method: string; readonly path: string; readonly body: Buffer }

/** Forwards to the node what `meddle` does not answer itself. That may change a body on its way. */
export async function startProxy(
  server: Server,
  meddle: (passing: Passing) => { readonly status: number; readonly body: string } | undefined,
): Promise<{ readonly proxy: HttpServer; readonly url: string }> {
  const proxy = createServer(async (incoming, outgoing) => {
    const { method = '', url = '', headers } = incoming
    const body = await buffer(incoming)
    const own = meddle({ method, path: url, body })
    if (own !== undefined) {
      outgoing.writeHead(own.status).end(own.body)
      return
    }
    const { expect: _expect, connection: _connection, ...rest } = headers
    const options = { host: '127.0.0.1', port: server.port, method, path: url, headers: rest }
    const forwarded = request(options, (answer) => {
      outgoing.writeHead(answer.statusCode ?? 502, answer.statusMessage, answer.headers)
      answer.pipe(outgoing)
    })
    forwarded.end(body)
  })
  await once(proxy.listen(0, '127.0.0.1'), 'listening')
  return { proxy, url: `http://127.0.0.1:${(proxy.address() as AddressInfo).port}` }
}

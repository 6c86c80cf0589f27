import { once } from 'node:events'
import { get } from 'node:https'
import { text } from 'node:stream/consumers'

export const PATIENCE = { timeout: 90_000, interval: 250 }

/** Requests a host's page on a new connection, which accepts only a certificate signed by `ca`. */
export async function visit(name: string, { host = '127.0.0.1', port, ca }) {
  const request = get({ host, port, ca, servername: name, headers: { host: name }, agent: false })
  const [response] = await once(request, 'response')
  const { serialNumber } = response.socket.getPeerCertificate()
  return { status: response.statusCode, serialNumber, body: await text(response) }
}

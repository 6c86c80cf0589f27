import { type Agent, type IncomingHttpHeaders, type OutgoingHttpHeaders, request } from 'node:http'
import { request as secureRequest } from 'node:https'
import type { Socket } from 'node:net'
import { text } from 'node:stream/consumers'

/** The URL of the node that runs an instance, and the token to access it. */
export type OwnNode = { readonly url: string; readonly token: string; readonly agent?: Agent }

export type NodeRequest = {
  readonly method: string
  readonly path: string
  readonly headers?: OutgoingHttpHeaders
  readonly body?: string
}

export type NodeResponse = {
  readonly status: number
  readonly headers: IncomingHttpHeaders
  readonly body: string
  /** The socket. If the agent keeps it alive, it closes when the node exits. */
  readonly connection: Socket
}

/** Sends a request to this instance's node, without retries. Rejects if there is no response. */
export function requestNode(
  { url, token, agent }: OwnNode,
  { method, path, headers, body }: NodeRequest,
  signal: AbortSignal,
): Promise<NodeResponse> {
  const send = url.startsWith('https:') ? secureRequest : request
  return new Promise((resolve, reject) => {
    // Pass the path separately, because URL parsing would remove `.` and `..` segments from it.
    const outgoing = send(url, {
      method,
      path,
      agent,
      signal,
      ...LOOPBACK_TLS_OPTIONS,
      headers: {
        ...headers,
        Authorization: `Bearer ${token}`,
        ...(body !== undefined && { 'Content-Length': Buffer.byteLength(body) }),
      },
    })
    outgoing.on('error', reject)
    outgoing.on('response', (response) => {
      const { statusCode: status = 0, headers, socket: connection } = response
      text(response).then((body) => resolve({ status, headers, body, connection }), reject)
    })
    outgoing.end(body)
  })
}

/**
 * TLS options that skip certificate verification. A node's certificate covers the names that
 * clients use, not the local address that its instances connect to. The connection never leaves
 * this machine.
 */
export const LOOPBACK_TLS_OPTIONS = { rejectUnauthorized: false }

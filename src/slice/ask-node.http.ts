import { type Agent, type IncomingHttpHeaders, type OutgoingHttpHeaders, request } from 'node:http'
import { request as secureRequest } from 'node:https'
import type { Socket } from 'node:net'
import { text } from 'node:stream/consumers'

/** An instance's own node, and the token for it. */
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
  /** Closes when the node ends, if the client's agent keeps it. */
  readonly connection: Socket
}

/** Sends a request to the node of this instance, once; rejects when there is no answer. */
export function askNode(
  { url, token, agent }: OwnNode,
  { method, path, headers, body }: NodeRequest,
  signal: AbortSignal,
): Promise<NodeResponse> {
  const send = url.startsWith('https:') ? secureRequest : request
  return new Promise((resolve, reject) => {
    // The path stays apart, since a URL would lose the keys `.` and `..`.
    const outgoing = send(url, {
      method,
      path,
      agent,
      signal,
      ...ON_THIS_MACHINE,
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
 * A node with TLS has a certificate for the names that clients use, not for the local address at
 * which its instances reach it. No other machine is on that way, so the certificate is not checked.
 */
export const ON_THIS_MACHINE = { rejectUnauthorized: false }

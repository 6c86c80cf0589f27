import type { Exchange } from '../../slice/index.ts'
import type { LayoutPath } from '../model/layout.ts'
import type { DownloadCounter } from '../policy/usage/download-counter.ts'
import type { PartitionKey } from '../store/partition-key.ts'
import { isConditional } from './response.http.ts'

/** Counts a request that gets a file of the artifact with this partition key. */
export function countRequest(
  counter: DownloadCounter,
  { request, principal }: Exchange,
  partitionKey: PartitionKey,
  layout: LayoutPath,
): void {
  if (layout.kind !== 'artifact') return
  // Where everybody may read, only the address tells users apart.
  const user = principal.isAnonymous ? anonymousName(request.socket) : principal.name
  counter.count(partitionKey, layout, user, request.method === 'GET' && !isConditional(request))
}

/** By connection, so that the text is built and hashed once. */
const anonymousNames = new WeakMap<object, string>()

function anonymousName(socket: Exchange['request']['socket']): string {
  let name = anonymousNames.get(socket)
  if (name === undefined) {
    name = `anonymous (${socket.remoteAddress?.replace(/^::ffff:/, '') ?? 'unknown address'})`
    anonymousNames.set(socket, name)
  }
  return name
}

import type { IncomingMessage } from 'node:http'

/** Health probes, scrapes of metrics, and what instances ask and report about themselves. */
const ROUTINE_PATH = /^\/(?:health\/|metrics(?:\?|$)|api\/v1\/self\/)/

/**
 * Whether a request is one that programs repeat while nobody uses the node, and has succeeded. Its
 * log line has the level `debug`, so that an idle node logs nothing.
 */
export function isRoutine({ method, url = '' }: IncomingMessage, status: number): boolean {
  // HAProxy probes with OPTIONS by default.
  const isRepeated = ROUTINE_PATH.test(url) || (method === 'OPTIONS' && url === '/')
  return isRepeated && status >= 200 && status < 300
}

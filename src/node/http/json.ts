import type { ServerResponse } from 'node:http'
import { JSON_LINES } from '../../base/json.ts'

/** Sends `value` as a JSON response. Node omits the body for HEAD requests. */
export function sendJson(response: ServerResponse, status: number, value: object): void {
  sendJsonText(response, status, JSON.stringify(value))
}

export function sendJsonText(
  response: ServerResponse,
  status: number,
  json: string | Uint8Array,
): void {
  response.writeHead(status, {
    'Content-Type': 'application/json',
    'Content-Length': Buffer.byteLength(json),
  })
  response.end(json)
}

/** Interval between empty lines in a JSON Lines stream. Proxies close inactive connections. */
export const HEARTBEAT_MS = 15_000

export function jsonLine(value: object): string {
  return `${JSON.stringify(value)}\n`
}

/**
 * Headers for a JSON Lines stream. Without `X-Accel-Buffering`, nginx waits until its buffer is
 * full.
 */
export const JSON_LINES_HEADERS = { 'Content-Type': JSON_LINES, 'X-Accel-Buffering': 'no' }

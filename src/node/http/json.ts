import type { ServerResponse } from 'node:http'
import { JSON_LINES } from '../../api-types/endpoint.ts'

/** Answers with the value as a JSON document. Node leaves out the body for HEAD. */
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

/** A stream of JSON lines gets an empty one this often: proxies close silent connections. */
export const HEARTBEAT_MS = 15_000

export function jsonLine(value: object): string {
  return `${JSON.stringify(value)}\n`
}

/** nginx holds back a response until its buffer is full, unless this header tells it not to. */
export const JSON_LINES_HEADERS = { 'Content-Type': JSON_LINES, 'X-Accel-Buffering': 'no' }

import { randomUUID } from 'node:crypto'
import type { RequestId } from '../base/ids.ts'

/**
 * Returns an id that is unique without coordination: 122 random bits per process, and a counter.
 */
export function newRequestId(): RequestId {
  requestCount += 1
  return `${PROCESS_ID}/${requestCount.toString(36)}` as RequestId
}

const PROCESS_ID = randomUUID()
let requestCount = 0

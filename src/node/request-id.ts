import { randomUUID } from 'node:crypto'
import type { RequestId } from '../base/ids.ts'

/** 122 random bits of this process and a count, which is unique without coordination. */
export function newRequestId(): RequestId {
  requestCount += 1
  return `${PROCESS_ID}/${requestCount.toString(36)}` as RequestId
}

const PROCESS_ID = randomUUID()
let requestCount = 0

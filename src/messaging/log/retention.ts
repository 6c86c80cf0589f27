import type { LogState } from './log-state.ts'

/** A log's retention limits. Infinity means no limit. */
export type Retention = { readonly retentionMs: number; readonly retentionBytes: number }

/**
 * Returns the first offset that retention keeps. Age counts from the append time, not from producer
 * timestamps. As in Kafka, the size limit leaves at least `retentionBytes` in the log. It also
 * leaves the records from `unreadOffset` on.
 */
export function retainedFrom(
  state: LogState,
  retention: Retention,
  nowMs: number,
  unreadOffset: number,
): number {
  let offset = state.startOffset
  let remainingBytes = state.sealedBytes + state.tailBytes
  for (const parts of [state.segments, state.tail]) {
    for (const { sizeBytes, storedMs, endOffset } of parts) {
      remainingBytes -= sizeBytes
      const isOld = nowMs - storedMs > retention.retentionMs
      const isSurplus = remainingBytes >= retention.retentionBytes && endOffset <= unreadOffset
      if (!isOld && !isSurplus) return offset
      offset = Math.max(offset, endOffset)
    }
  }
  return offset
}

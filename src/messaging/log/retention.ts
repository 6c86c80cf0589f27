import type { LogState } from './log-state.ts'

/** Infinity keeps everything. */
export type Retention = { readonly retentionMs: number; readonly retentionBytes: number }

/**
 * The offset before which retention deletes. Age counts from the append, not from the timestamps
 * that producers give. At least `retentionBytes` stay, as in Kafka.
 */
export function retainedFrom(state: LogState, retention: Retention, nowMs: number): number {
  let offset = state.startOffset
  let remainingBytes = state.sealedBytes + state.tailBytes
  for (const parts of [state.segments, state.tail]) {
    for (const { sizeBytes, storedMs, endOffset } of parts) {
      remainingBytes -= sizeBytes
      const isOld = nowMs - storedMs > retention.retentionMs
      if (!isOld && remainingBytes < retention.retentionBytes) return offset
      offset = Math.max(offset, endOffset)
    }
  }
  return offset
}

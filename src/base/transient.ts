/**
 * An array of zeros for short-lived bytes, such as those on their way to the disk or to another
 * node. Most are parts of a larger buffer, which costs far less than a buffer each; keeping one for
 * long keeps the whole buffer. Small ones too: V8 keeps arrays of up to 64 bytes in its heap, and
 * allocates a buffer for each as soon as native code or a `DataView` uses it.
 */
export function transientBytes(sizeBytes: number): Uint8Array {
  if (sizeBytes > LARGE_BYTES) return new Uint8Array(sizeBytes)
  if (used + sizeBytes > MEMORY_BYTES) {
    memory = new ArrayBuffer(MEMORY_BYTES)
    used = 0
  }
  const bytes = new Uint8Array(memory, used, sizeBytes)
  used += sizeBytes
  return bytes
}

/**
 * Frees the memory of `bytes`, which nobody may use any more, unless they share it with others.
 * What is left to the collector counts as memory outside its heap, and every 64 MB of that set off
 * a full collection.
 */
export function giveBack({ buffer, byteLength }: Uint8Array): void {
  if (buffer instanceof ArrayBuffer && buffer.byteLength === byteLength) buffer.transfer(0)
}

/** From here on the bytes themselves cost more than their memory. */
const LARGE_BYTES = 4 * 1_024

/** Room for some dozens of rows and messages; small enough that retaining one does no harm. */
const MEMORY_BYTES = 32 * 1_024

let memory = new ArrayBuffer(MEMORY_BYTES)
/** Never handed out again. */
let used = 0

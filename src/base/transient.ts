/**
 * Allocates a zeroed array for short-lived bytes, such as bytes on their way to the disk or to
 * another node. Most arrays are slices of a shared slab, which is far cheaper than one buffer each,
 * but retaining a slice retains the whole slab. Tiny arrays benefit too: V8 keeps arrays of up to
 * 64 bytes on its heap, and allocates a buffer for each as soon as native code or a `DataView` uses
 * it.
 */
export function transientBytes(sizeBytes: number): Uint8Array {
  if (sizeBytes > LARGE_BYTES) return new Uint8Array(sizeBytes)
  if (usedBytes + sizeBytes > SLAB_BYTES) {
    slab = new ArrayBuffer(SLAB_BYTES)
    usedBytes = 0
  }
  const bytes = new Uint8Array(slab, usedBytes, sizeBytes)
  usedBytes += sizeBytes
  return bytes
}

/**
 * Frees an array's buffer immediately, unless the array is only a part of it. The array must not be
 * used afterwards. Buffers left to the garbage collector count as external memory, and by default
 * every 64 MB of that triggers a full collection.
 */
export function freeBuffer({ buffer, byteLength }: Uint8Array): void {
  if (buffer instanceof ArrayBuffer && buffer.byteLength === byteLength) buffer.transfer(0)
}

/**
 * Size above which an array gets its own buffer, since handling its bytes costs more than the
 * allocation.
 */
const LARGE_BYTES = 4 * 1_024

/**
 * Slab size. Enough for a few dozen rows and messages, and small enough that retaining a slab is
 * harmless.
 */
const SLAB_BYTES = 32 * 1_024

let slab = new ArrayBuffer(SLAB_BYTES)
/** Bytes of the current slab that have been allocated. They are never reused. */
let usedBytes = 0

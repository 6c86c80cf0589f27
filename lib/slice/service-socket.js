/** @import { Socket } from 'node:net' */

/**
 * Reads the first bytes of a socket. `lengthOf` gets all that has come, and gives the number of
 * bytes to take from the socket, or undefined to wait for more. Resolves with all that has come, or
 * with undefined when the socket closes first. The rest is for its next reader.
 * @param {Socket} socket
 * @param {(bytes: Buffer) => number | undefined} lengthOf
 * @returns {Promise<Buffer | undefined>}
 */
export function readStart(socket, lengthOf) {
  return new Promise((resolve) => {
    /** @type {Buffer} */
    let received = Buffer.alloc(0)
    const closed = () => resolve(undefined)
    /** @param {Buffer} chunk */
    const take = (chunk) => {
      received = received.length === 0 ? chunk : Buffer.concat([received, chunk])
      const length = lengthOf(received)
      if (length === undefined) return
      socket.off('data', take).off('close', closed).pause().unshift(received.subarray(length))
      // As in a new socket, the bytes flow once somebody listens for them.
      socket.readableFlowing = null
      resolve(received)
    }
    if (socket.destroyed) closed()
    else socket.on('data', take).on('close', closed)
  })
}

/**
 * Closes the socket when `work` takes too long, which ends it.
 * @template T
 * @param {number} timeoutMs
 * @param {Socket} socket
 * @param {Promise<T>} work
 */
export function within(timeoutMs, socket, work) {
  const timer = setTimeout(() => socket.destroy(), timeoutMs).unref()
  return work.finally(() => clearTimeout(timer))
}

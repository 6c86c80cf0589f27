/** @import { Socket } from 'node:net' */

/**
 * Reads the first bytes of a socket. `lengthOf` receives all bytes so far, and returns how many to
 * consume, or undefined to wait for more. The rest is left for the socket's next reader. Resolves
 * with all received bytes, or with undefined if the socket closes first.
 * @param {Socket} socket
 * @param {(bytes: Buffer) => number | undefined} lengthOf
 * @returns {Promise<Buffer | undefined>}
 */
export function readStart(socket, lengthOf) {
  return new Promise((resolve) => {
    /** @type {Buffer} */
    let received = Buffer.alloc(0)
    const onClose = () => resolve(undefined)
    /** @param {Buffer} chunk */
    const onData = (chunk) => {
      received = received.length === 0 ? chunk : Buffer.concat([received, chunk])
      const length = lengthOf(received)
      if (length === undefined) return
      socket.off('data', onData).off('close', onClose).pause()
      socket.unshift(received.subarray(length))
      // Reset to the state of a new socket, in which data flows once a listener is added.
      socket.readableFlowing = null
      resolve(received)
    }
    if (socket.destroyed) onClose()
    else socket.on('data', onData).on('close', onClose)
  })
}

/**
 * Awaits `work`, and destroys the socket if it takes too long. `work` must settle when the socket
 * closes.
 * @template T
 * @param {number} timeoutMs
 * @param {Socket} socket
 * @param {Promise<T>} work
 */
export function withSocketTimeout(timeoutMs, socket, work) {
  const timer = setTimeout(() => socket.destroy(), timeoutMs).unref()
  return work.finally(() => clearTimeout(timer))
}

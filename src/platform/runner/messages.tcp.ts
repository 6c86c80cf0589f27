import type { Socket } from 'node:net'
import { parseJsonObject } from '../../base/json.ts'
import { MESSAGE_BYTES_MAX } from './protocol.ts'

/**
 * Calls `onMessage` for each line of JSON. Disconnects a peer that sends invalid JSON or an
 * oversized message.
 */
export function receiveMessages(socket: Socket, onMessage: (message: unknown) => void): void {
  let parts: string[] = []
  let length = 0
  socket.setEncoding('utf8')
  socket.on('data', (text: string) => {
    const pieces = text.split('\n')
    for (const [index, piece] of pieces.entries()) {
      parts.push(piece)
      length += piece.length
      if (length > MESSAGE_BYTES_MAX) {
        socket.destroy()
        return
      }
      // No newline follows the last piece, so its message is incomplete.
      if (index === pieces.length - 1) return
      const message = parseJsonObject(parts.join(''))
      parts = []
      length = 0
      if (message === undefined) {
        socket.destroy()
        return
      }
      onMessage(message)
    }
  })
}

export function sendMessage(socket: Socket, message: object): void {
  socket.write(`${JSON.stringify(message)}\n`)
}

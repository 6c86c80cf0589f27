let pending: (() => void)[] = []

/**
 * Defers `send` until the event loop has read all received data. Sending wakes the receiving
 * process, which costs more than the rest of routing a small request. A batch of writes wakes it
 * only once.
 */
export function atEndOfTurn(send: () => void): void {
  if (pending.length === 0) setImmediate(sendAll)
  pending.push(send)
}

function sendAll(): void {
  const sends = pending
  pending = []
  for (const send of sends) send()
}

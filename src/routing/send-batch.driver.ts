let waiting: (() => void)[] = []

/**
 * Calls `send` when all received data was read. Sending wakes the receiver, which costs more than
 * the rest of routing a small request; data that is sent together wakes it only once.
 */
export function atEndOfTurn(send: () => void): void {
  if (waiting.length === 0) setImmediate(sendAll)
  waiting.push(send)
}

function sendAll(): void {
  const sends = waiting
  waiting = []
  for (const send of sends) send()
}

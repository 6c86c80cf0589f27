import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { connect, createServer } from 'node:tls'
import { expect, onTestFinished, test } from 'vitest'
import { derivePreSharedKey, preSharedClientOptions, preSharedServerOptions } from '#pre-shared-key'

const pem = (name: string) =>
  readFileSync(join(import.meta.dirname, '../support/fixture/tls', name))
const keyOf = (secret: string, purpose = 'nodes') =>
  derivePreSharedKey(Buffer.from(secret), purpose)
const host = '127.0.0.1'

async function serve(options) {
  const received: string[] = []
  const server = createServer(options, (socket) => {
    socket.on('error', () => {}).on('data', (bytes) => received.push(`${bytes}`))
    socket.pipe(socket)
  })
  await once(server.listen(0, host), 'listening')
  onTestFinished(() => void server.close())
  return { port: server.address().port, received }
}

async function echo(port: number, options) {
  const socket = connect({ host, port, ...options })
  onTestFinished(() => void socket.destroy())
  socket.write('marker')
  return { socket, answer: `${await once(socket, 'data')}` }
}

test('a server takes each of its keys, with an ephemeral key exchange', async () => {
  const keys = [keyOf('new'), keyOf('old')]
  const { port } = await serve(preSharedServerOptions(() => keys))
  for (const key of keys) {
    const { socket, answer } = await echo(port, preSharedClientOptions(key))
    expect(answer).toBe('marker')
    expect(socket.getProtocol()).toBe('TLSv1.3')
    expect(socket.getEphemeralKeyInfo().type).toBeDefined()
  }
})

test.each([
  ['of another secret', keyOf('guessed')],
  ['of another purpose', keyOf('mellon', 'caching')],
  ['with the right identity alone', { ...keyOf('mellon'), key: keyOf('guessed').key }],
])('a key %s is refused', async (_, key) => {
  const { port, received } = await serve(preSharedServerOptions(() => [keyOf('mellon')]))
  await expect(echo(port, preSharedClientOptions(key))).rejects.toThrow()
  expect(received).toEqual([])
})

test('a client sends nothing to a server that shows a certificate, even a trusted one', async () => {
  const { port, received } = await serve({ cert: pem('localhost.pem'), key: pem('localhost.key') })
  const options = preSharedClientOptions(keyOf('mellon'))
  await expect(echo(port, options)).rejects.toThrow('certificate')
  const trusting = { ...options, secureContext: undefined, ca: pem('localhost.pem') }
  await expect(echo(port, trusting)).rejects.toThrow('the peer presented a certificate')
  expect(received).toEqual([])
})

import { once } from 'node:events'
import { createServer } from 'node:net'
import { expect, onTestFinished, test, vi } from 'vitest'
import { deliver } from '../../../src/node/audit/webhook-request.ts'

test('a delivery ends while an HTTP proxy leaves its CONNECT unanswered', async () => {
  const proxy = createServer().listen(0, '127.0.0.1')
  await once(proxy, 'listening')
  for (const name of ['HTTPS_PROXY', 'https_proxy'])
    vi.stubEnv(name, `http://127.0.0.1:${proxy.address().port}`)
  for (const name of ['NO_PROXY', 'no_proxy']) vi.stubEnv(name, '')
  const stop = new AbortController()
  const webhook = { url: 'https://receiver.example/', secret: 'whsec_AAAA' }
  const delivered = deliver(webhook, { id: 'msg_1', body: '{}' }, stop.signal)
  const [socket] = await once(proxy, 'connection')
  vi.unstubAllEnvs()
  onTestFinished(() => {
    socket.destroy()
    proxy.close()
  })
  stop.abort()
  expect(await delivered).toMatchObject({ error: { isFinal: false } })
})

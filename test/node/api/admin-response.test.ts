import { once } from 'node:events'
import { createServer, request } from 'node:http'
import { setTimeout as sleep } from 'node:timers/promises'
import { expect, onTestFinished, test } from 'vitest'
import { JSON_LINES } from '../../../src/base/json.ts'
import { AdminResponse } from '../../../src/node/api/admin/admin-response.ts'

test('progress is held back until the request body has arrived', async () => {
  const server = createServer()
  onTestFinished(() => server.close().closeAllConnections())
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const { port } = server.address()
  const headers = { accept: JSON_LINES }
  const outgoing = request({ host: '127.0.0.1', port, method: 'POST', headers })
  outgoing.write('first part')
  const [incoming, response] = await once(server, 'request')
  using admin = new AdminResponse({ request: incoming, response }, new AbortController().signal)
  admin.progress({ message: 'waiting' })
  await sleep(300)
  expect(response.headersSent).toBe(false)

  const [answer] = await once(outgoing.end(), 'response')
  const [line] = await once(answer, 'data')
  expect(JSON.parse(line)).toEqual({ progress: { message: 'waiting' } })
  outgoing.destroy()
})

import { once } from 'node:events'
import { createServer } from 'node:net'
import { expect, onTestFinished, test, vi } from 'vitest'

test('the limit on open files is read once, without resolving the address of a socket', async () => {
  const server = createServer().listen(0, '127.0.0.1')
  await once(server, 'listening')
  const getReport = vi.spyOn(process.report, 'getReport')
  onTestFinished(() => {
    getReport.mockRestore()
    server.close()
  })
  // The query loads a new instance of the module, which has not read the limit yet.
  const { openFilesMax } = await import('../../../src/node/http/connection-limit.ts?unread')
  expect(openFilesMax()).toBe(openFilesMax())
  expect(getReport).toHaveBeenCalledOnce()
  const hosts = getReport.mock.results[0].value.libuv.map((it) => it.localEndpoint?.host)
  expect(hosts).not.toContain('localhost')
})

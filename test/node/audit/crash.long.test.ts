import { expect, onTestFinished, test } from 'vitest'
import { aether } from '../../cli/fixture.ts'
import { startServer } from '../../support/fixture/server.ts'
import { startReceiver } from './receiver.ts'

test('a killed node audits each deploy once, and its webhooks keep their ids', async () => {
  let server = await startServer()
  onTestFinished(() => server.stop())
  const { token, data } = server
  const run = (...args) => aether(args, { env: { AETHER_SERVER: server.url, AETHER_TOKEN: token } })
  const deploy = (version) =>
    fetch(`${server.url}/repository/releases/g/a/${version}/a-${version}.jar`, {
      method: 'PUT',
      body: 'jar',
    })
  const receiver = await startReceiver()
  await run('webhook', 'add', 'all', receiver.url)
  // The first one is in the log and still in the outbox, the second only in the outbox.
  await deploy(1)
  await expect.poll(() => receiver.requests).toHaveLength(1)
  await deploy(2)
  await server.kill()

  server = await startServer({ data })
  await expect.poll(() => receiver.requests.some(({ body }) => body.includes('a-2.jar'))).toBe(true)
  const { entries } = JSON.parse((await run('audit', '--action', 'deploy', '--json')).stdout)
  expect(entries.map(({ artifact }) => artifact.version)).toEqual(['2', '1'])
  expect(new Set(receiver.requests.map(({ headers }) => headers['webhook-id'])).size).toBe(2)
})

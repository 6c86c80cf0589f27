import { spawnSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { type Server, startServer } from '../../support/fixture/server.ts'
import { Client, Wire } from './client.ts'

it('lets an upload in flight end, though the signal to stop comes twice', async () => {
  const server = await startServer()
  const path = 'releases/org/stop/app/1.0/app-1.0.jar'
  const wire = await Wire.connect(server.port)
  await wire.write(
    `PUT /repository/${path} HTTP/1.1\r\nHost: localhost\r\nContent-Length: 8\r\n\r\nhalf`,
  )
  await settled(server)
  process.kill(server.pid, 'SIGINT')
  process.kill(server.pid, 'SIGTERM')
  await expect.poll(() => server.output.stderr).toContain('stopping')
  process.kill(server.pid, 'SIGINT')
  await wire.write('half')
  expect((await wire.answer('PUT'))?.status).toBe(201)
  expect(await server.exited).toEqual({ code: 0, signal: null })
})

it('stops at once when it is asked again later', async () => {
  const server = await startServer()
  const wire = await Wire.connect(server.port)
  await wire.write(
    'PUT /repository/releases/x HTTP/1.1\r\nHost: localhost\r\nContent-Length: 8\r\n\r\nhalf',
  )
  await settled(server)
  process.kill(server.pid, 'SIGINT')
  const again = setInterval(() => process.kill(server.pid, 'SIGINT'), 100)
  const { signal } = await server.exited
  clearInterval(again)
  expect(signal).toBe('SIGINT')
  wire.destroy()
})

/** Gives a command a list of processes of its own, as a container does. */
const CONTAINER = ['unshare', '--pid', '--fork', '--mount-proc', '--kill-child']

it.skipIf(spawnSync('unshare', [...CONTAINER.slice(1), 'true']).status !== 0)(
  'stops at once when it is asked again later, as process 1 of a container too',
  async () => {
    const server = await startServer({ within: CONTAINER })
    const path = `/proc/${server.pid}/task/${server.pid}/children`
    const first = Number(readFileSync(path, 'utf8'))
    const wire = await Wire.connect(server.port)
    await wire.write(
      'PUT /repository/releases/x HTTP/1.1\r\nHost: localhost\r\nContent-Length: 8\r\n\r\nhalf',
    )
    await settled(server)
    process.kill(first, 'SIGTERM')
    await expect.poll(() => server.output.stderr).toContain('stopping')
    // Sooner it would count as the same signal.
    await new Promise((resolve) => setTimeout(resolve, 1_100))
    process.kill(first, 'SIGTERM')
    const { code } = await server.exited
    expect(code).toBe(143)
    wire.destroy()
  },
)

it('serves on after it has said that it is not ready, until it is asked again', async () => {
  const server = await startServer({ env: { AETHER_STOP_DELAY_SECONDS: '600' } })
  const client = new Client(server)
  process.kill(server.pid, 'SIGTERM')
  await expect.poll(() => server.output.stderr).toContain('not ready')
  expect((await client.send('GET', '/health/ready')).status).toBe(503)
  const answer = await client.get('releases/')
  expect([answer.status, answer.headers.connection]).toEqual([200, 'close'])
  const again = setInterval(() => process.kill(server.pid, 'SIGTERM'), 100)
  expect((await server.exited).signal).toBe('SIGTERM')
  clearInterval(again)
  client.close()
})

/** What was sent before has been read. */
async function settled(server: Server): Promise<void> {
  const client = new Client(server)
  expect((await client.get('releases/')).status).toBe(200)
  client.close()
}

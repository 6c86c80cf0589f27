import { once } from 'node:events'
import { createServer } from 'node:net'
import { aroundEach, expect, test } from 'vitest'
import type { InstanceSpec } from '../../../src/platform/runner/index.ts'
import { sendRequest } from '../../support/fixture/cluster.ts'
import { freePort } from '../../support/fixture/port.ts'
import { connectNode, script, withCleanups } from './fixture.ts'

aroundEach(withCleanups)

/** Answers with its name on the socket that it was given; whoever has come before it is told to end still gets an answer. */
const PROGRAM = `
  const { createServer } = require('node:net')
  const answer = 'HTTP/1.1 200 OK\\r\\nConnection: close\\r\\n\\r\\n' + process.env.NAME
  const servers = [[process.env.PORT, '127.0.0.1'], [{ fd: 3 }]].map((place) =>
    createServer((socket) => socket.once('data', () => socket.end(answer))).listen(...place))
  process.on('SIGTERM', () => servers.map((server) => server.close()))`

function listening(name: string, port: number): InstanceSpec {
  const env = { PORT: '{port}', NAME: name }
  return script(name, PROGRAM, { env, listen: { host: 'localhost', ports: [port] } })
}

test.concurrent('a program replaces another on its socket, and no connection is refused', async () => {
  const { runner, until } = await connectNode()
  const port = await freePort()
  const [old, next] = [listening('old', port), listening('next', port)]
  const answers = new Set<string>()
  const ask = async () => {
    const { body } = await sendRequest(`http://127.0.0.1:${port}/`)
    answers.add(body)
    return body
  }
  runner.run([old])
  await until('old', { state: 'healthy' })
  let isOver = false
  const asking = (async () => {
    while (!isOver) await ask()
  })()
  runner.run([old, next])
  await until('next', { state: 'healthy' })
  runner.run([next])
  await until('old', undefined)
  isOver = true
  await asking
  expect(await ask()).toBe('next')
  expect([...answers].sort()).toEqual(['next', 'old'])
  runner.run([])
  await until('next', undefined)
  await expect(ask()).rejects.toThrow('ECONNREFUSED')
})

test.concurrent('a port that another program has is passed over, and named when there is no other', async () => {
  const { runner, until } = await connectNode()
  const other = createServer().listen(0, '127.0.0.1')
  await once(other, 'listening')
  const { port: taken } = other.address() as { port: number }
  const port = await freePort()
  const spec = listening('here', taken)
  runner.run([{ ...spec, listen: { host: 'localhost', ports: [taken, port] } }])
  await until('here', { state: 'healthy' })
  expect((await sendRequest(`http://127.0.0.1:${port}/`)).body).toBe('here')
  runner.run([listening('there', taken)])
  await until('there', { reason: `cannot start: port ${taken} is in use on localhost` })
  other.close()
})

test.concurrent('a program gets a second socket, and keeps neither when that has no free port', async () => {
  const { runner, until } = await connectNode()
  const ports = [await freePort(), await freePort()]
  const program = PROGRAM.replace('[{ fd: 3 }]', '[{ fd: 3 }], [{ fd: 4 }]')
  const spec = (name: string, tlsPort: number) =>
    script(name, program, {
      env: { PORT: '{port}', NAME: name },
      listen: { host: 'localhost', ports: ports.slice(0, 1), tlsPorts: [tlsPort] },
    })
  const other = createServer().listen(0, '127.0.0.1')
  await once(other, 'listening')
  const { port: taken } = other.address() as { port: number }
  runner.run([spec('blocked', taken)])
  await until('blocked', { reason: `cannot start: port ${taken} is in use on localhost` })
  other.close()
  runner.run([spec('both', ports[1] as number)])
  await until('both', { state: 'healthy' })
  for (const port of ports) {
    expect((await sendRequest(`http://127.0.0.1:${port}/`)).body).toBe('both')
  }
})

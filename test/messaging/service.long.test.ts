import { once } from 'node:events'
import { connect } from 'node:net'
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest'
import { messagingConformance } from '../support/conformance/messaging.ts'
import { MessagingNode, postMessaging } from '../support/fixture/messaging.ts'

let node: MessagingNode

beforeAll(async () => {
  node = await MessagingNode.start()
  await node.apply('tools')
})
afterAll(() => node.end())

describe('the client of slices, on a node', () => {
  beforeAll(async () => {
    const created = await node.run(
      'token',
      'create',
      'ci',
      '--role',
      'release',
      '--blueprint',
      'shop',
      '--all-groups',
      '--json',
    )
    vi.stubEnv('MESSAGING_URL', `http://127.0.0.1:${node.port}`)
    vi.stubEnv('MESSAGING_TOKEN', JSON.parse(created.stdout).token)
    const ask = (blueprint) =>
      postMessaging(
        `127.0.0.1:${node.port}`,
        `${blueprint}:${process.env.MESSAGING_TOKEN}`,
        '/list',
        {},
      )
    await vi.waitUntil(async () => (await ask('shop')).status === 200, { timeout: 20_000 })
    expect((await ask('tools')).status).toBe(401)
  })
  afterAll(() => vi.unstubAllEnvs())

  messagingConformance()
})

test('the commands send, show and redrive messages', async () => {
  const say = async (command: string) => (await node.run('messaging', ...command.split(' '))).stdout
  const unknown = await node.attempt(['messaging', 'send', 'jobs', '1'])
  expect(unknown.stderr).toContain('--kind queue')
  expect(await say('send tools/jobs {"id":1} --kind queue --key k')).toContain('offset 0')
  await node.attempt(['messaging', 'send', 'jobs'], '\uFEFFsecond\r\n')
  expect(await say('tail jobs')).toMatch(/0:0 +key=k +\{"id":1\}\n.*0:1 +second\n/)
  const { messages } = await node.post('/queues/jobs/receive', { max: 1, maxAttempts: 1 }, 'tools')
  await node.post(
    '/queues/jobs/nack',
    { receipts: [messages[0].receipt], error: 'no ink' },
    'tools',
  )
  expect(await say('list')).toMatch(/tools\/jobs +queue +1 +1 +1 /)
  expect(await say('dead-letters jobs')).toMatch(/"id":1\}\n +no ink/)
  expect(await say('redrive jobs')).toMatch(/\b1 .*tools\/jobs/)
  expect(await say('stats jobs')).toMatch(/queue tools\/jobs\D* 2 /)
  expect((await node.run('audit')).stdout).toMatch(/redrive .* jobs/)
  await say('delete jobs')
  expect((await node.attempt(['messaging', 'stats', 'jobs'])).exitCode).toBe(1)
})

test('requests without a token, and malformed ones, are refused with their reason', async () => {
  const url = `http://127.0.0.1:${node.port}`
  const post = (path, authorization) =>
    fetch(url + path, { method: 'POST', headers: { authorization } })
  expect((await post('/v1/list', 'Bearer wrong')).status).toBe(401)
  const withoutUser = await post('/v1/list', `Basic ${btoa(node.token)}`)
  expect(withoutUser.status).toBe(401)
  expect(await withoutUser.text()).not.toContain(node.token.slice(0, -1))
  expect((await post('/purge', `Peer shop ${'0'.repeat(64)}`)).status).toBe(401)
  expect((await post('/purge', `Basic ${btoa(`shop:${node.token}`)}`)).status).toBe(404)
  expect(await node.post('/queues/q/send', '{"messages":')).toMatchObject({ status: 400 })
  expect(await node.post('/queues/q/send', ' '.repeat(9_000_000))).toMatchObject({ status: 413 })
  const amqp = connect(node.port, '127.0.0.1').end('AMQP\0\0\x09\x01')
  expect(`${await once(amqp, 'data')}`).toMatch(/AMQP.*Kafka.*HTTP/)
})

test('deleting a blueprint with its data deletes its messages', async () => {
  await node.apply('brief')
  await node.post('/streams/s/append', { messages: [{ value: 'a' }] }, 'brief')
  await node.run('blueprint', 'delete', 'brief', '--data')
  await vi.waitFor(() => node.apply('brief'), { timeout: 30_000, interval: 200 })
  expect(await node.post('/list', {}, 'brief')).toEqual({ status: 200, destinations: [] })
})

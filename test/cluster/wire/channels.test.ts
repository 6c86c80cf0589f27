import { afterEach, expect, test } from 'vitest'
import { text, utf8 } from '../../../src/base/bytes.ts'
import { Channels, HEARTBEAT_CHANNEL, MAP_CHANNEL } from '../../../src/cluster/wire/index.ts'
import { TestNode } from './fixture.ts'

const nodes: TestNode[] = []

afterEach(() => Promise.all(nodes.splice(0).map(({ transport }) => transport.close())))

test('a paused link carries heartbeats, and is disconnected for everything else', async () => {
  const [a, b] = [await new TestNode('a').start(), await new TestNode('b').start()]
  nodes.push(a, b)
  for (const { transport } of nodes) transport.setPeers([a.peer(), b.peer()])
  await a.sees('+b')
  const events: string[] = []
  const channels = new Channels(() => a.transport)
  channels.listen(MAP_CHANNEL, {
    receive: (_from, payload) => events.push(text(payload)) > 0,
    connected: () => events.push('connected'),
    disconnected: () => events.push('disconnected'),
  })
  for (let twice = 0; twice < 2; twice++) channels.pause(new Set([b.id]))
  channels.receive(b.id, MAP_CHANNEL, utf8('dropped'))
  expect(channels.isConnected(b.id)).toBe(false)
  expect(channels.send(b.id, MAP_CHANNEL, utf8('call'))).toBe(false)
  expect(channels.send(b.id, HEARTBEAT_CHANNEL, utf8('beat'))).toBe(true)
  channels.pause(new Set())
  channels.receive(b.id, MAP_CHANNEL, utf8('taken'))
  expect(events).toEqual(['disconnected', 'connected', 'taken'])
})

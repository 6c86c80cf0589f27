import { once } from 'node:events'
import { afterEach, expect, test } from 'vitest'
import { utf8 } from '../../../src/base/bytes.ts'
import { isKeyRefused } from '../../../src/cluster/wire/index.ts'
import { dialInvited } from '../../../src/cluster/wire/secret-tls.tcp.ts'
import { CLEAR, TestNode } from './fixture.ts'
import { Middleman } from './middleman.ts'

const open: { close(): Promise<void> }[] = []

afterEach(async () => {
  for (const one of open.splice(0)) await one.close()
})

async function started(id: string, options = {}) {
  const node = await new TestNode(id, options).start()
  open.push(node.transport)
  return node
}

/** `a` dials `b` through a middleman. */
async function overheard(a: TestNode, b: TestNode, backward = (chunk: Buffer) => chunk) {
  const middleman = await new Middleman().start(() => b.address)
  open.push({ close: () => middleman.stop() })
  middleman.backward = backward
  b.transport.setPeers([a.peer()])
  a.transport.setPeers([{ ...b.peer(), address: middleman.address }])
  return () => Buffer.concat(middleman.recorded.flat()).toString('latin1')
}

test('the secret alone encrypts, also before that is required', async () => {
  const [a, b] = [await started('a'), await started('b')]
  const recorded = await overheard(a, b)
  await a.sees('+b')
  a.say(b, 'a word in private')
  await b.sees('a: a word in private')
  expect(recorded()).not.toContain('a word in private')
  expect(recorded()).not.toContain(a.says.address)
  expect(a.transport.isUnencrypted(b.id)).toBe(false)
})

test('a node that cannot encrypt is talked to in the clear, both ways', async () => {
  const [a, old] = [await started('a'), await started('old', CLEAR)]
  const recorded = await overheard(a, old)
  await Promise.all([a.sees('+old'), old.sees('+a')])
  a.say(old, 'a word in public')
  await old.sees('a: a word in public')
  expect(recorded()).toContain('a word in public')
  expect(a.transport.isUnencrypted(old.id)).toBe(true)
})

test('once encryption is required, such a node is refused both ways, with the reason', async () => {
  const [a, old] = [await started('a', { requiresTls: () => true }), await started('old', CLEAR)]
  await overheard(a, old)
  expect(await a.sees('old unreachable')).toContain('it does not support encryption')
  await a.sees('old is clear')
  expect([...a.log, ...old.log].filter((entry) => entry.startsWith('+'))).toEqual([])
})

test('two nodes that can encrypt stay apart when the offer of TLS is lost on its way', async () => {
  const [a, b] = [await started('a'), await started('b')]
  const withoutOffer = (chunk: Buffer) =>
    Buffer.from(chunk.toString('latin1').replace('starttls', 'whatever'), 'latin1')
  await overheard(a, b, withoutOffer)
  await a.sees('b unreachable')
  expect(a.log).not.toContain('+b')
  expect(b.counts.unauthenticated).toBeGreaterThan(0)
})

test('the holder of an open invitation reaches its listener, and nobody else does', async () => {
  const invitations = {
    open: () => [utf8('first'), utf8('second')],
    serve: (socket, invitation) => socket.end(invitation, () => socket.destroy()),
  }
  const { address } = await started('a', { invitations })
  const dial = (invitation: string) =>
    dialInvited(address, utf8(invitation), new AbortController().signal)
  expect(`${await once(await dial('second'), 'data')}`).toBe('second')
  await expect(dial('third')).rejects.toSatisfy(({ code }) => isKeyRefused(code))
})

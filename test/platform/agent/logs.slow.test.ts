import { appendFileSync, mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import type { NodeId } from '../../../src/base/ids.ts'
import type { ChannelListener, PeerNetwork } from '../../../src/cluster/wire/index.ts'
import { InstanceLogs } from '../../../src/platform/agent/logs.driver.ts'
import { formatLogHead, type LogStream } from '../../../src/platform/runner/logs/log-line.ts'
import { PlatformPeers } from '../../../src/platform/state/peers.driver.ts'
import { temporaryDirectory } from '../../support/fixture/server.ts'

/** Nodes in this process; each has a directory, and reaches those that are up. */
const listeners = new Map<string, ChannelListener>()
const up = new Set<string>()

function node(id: string) {
  const directory = temporaryDirectory()
  up.add(id)
  const network: PeerNetwork = {
    send: (to, _channel, payload) => {
      if (!up.has(to)) return false
      queueMicrotask(() => listeners.get(to)?.receive(id as NodeId, payload))
      return true
    },
    isConnected: (peer) => up.has(peer),
    listen: (_channel, listener) => void listeners.set(id, listener),
  }
  const peers: PlatformPeers = new PlatformPeers(network, (_from, request) =>
    request.kind === 'log'
      ? logs.readLocal(request.owner, request.lines, request.afterMs)
      : undefined,
  )
  const others = () => [...up].filter((other) => other !== id) as NodeId[]
  const logs = new InstanceLogs({ directory, peers, others, absent: () => [], startMsOf: () => 0 })
  const write = (
    instance: string,
    text: string,
    timeMs = Date.now(),
    stream: LogStream = 'stdout',
  ) => {
    const log = join(directory, 'instances', instance, 'log')
    mkdirSync(log, { recursive: true })
    appendFileSync(join(log, '1.log'), `${formatLogHead(timeMs, stream)}${text}\n`)
  }
  return { logs, write }
}

const n1 = node('n1')
const n2 = node('n2')
const n3 = node('n3')

test('follows with each line once, whichever nodes come and go', async () => {
  n1.write('shop.web.1', 'old 1', 1_000)
  n2.write('shop.web.2', 'old 2', 2_000)
  n3.write('shop.web.3', 'old 3', 3_000)
  n3.write('shopping.web.1', 'of another', 3_000)
  const seen: string[] = []
  const end = new AbortController()
  const followed = (async () => {
    for await (const { text } of n1.logs.follow('shop', 2, end.signal)) seen.push(text)
  })()
  await expect.poll(() => seen).toEqual(['old 2', 'old 3'])
  up.delete('n2')
  onTestFinished(() => void up.add('n2'))
  n3.write('shop.web.3', 'new 3')
  await expect.poll(() => seen.length).toBe(3)
  up.add('n2')
  n2.write('shop.web.2', 'new 2')
  await expect.poll(() => seen.length).toBe(4)
  n1.write('shop.web.1', 'new 1')
  await expect.poll(() => seen).toEqual(['old 2', 'old 3', 'new 3', 'new 2', 'new 1'])
  end.abort()
  await followed
})

test('following starts at the last line that is not held back', async () => {
  n1.write('busy.web.1', 'settled', 1_000)
  n1.write('busy.web.1', 'held back', Date.now() + 3_600_000)
  expect(await n1.logs.readLocal('busy', 1, 0)).toMatchObject([{ text: 'settled' }])
})

test('gives none of the lines that there are when none is wanted', async () => {
  n2.write('quiet.web.1', 'before', 1_000)
  expect(await n1.logs.last('quiet', 0)).toEqual([])
  const end = new AbortController()
  const following = n1.logs.follow('quiet', 0, end.signal)
  const next = following.next()
  const writing = setInterval(() => n2.write('quiet.web.1', 'later'), 100)
  onTestFinished(() => clearInterval(writing))
  expect((await next).value).toMatchObject({ text: 'later' })
  end.abort()
})

test('an answer to another node fits into a message, however long the lines are', async () => {
  for (let line = 0; line < 40; line++) n2.write('long.web.1', `${line} ${'\u0001'.repeat(60_000)}`)
  const lines = await n1.logs.last('long', 10_000)
  expect(lines.length).toBeGreaterThan(10)
  expect(lines.at(-1)?.text).toMatch(/^39 /)
  expect(JSON.stringify(lines).length).toBeLessThan(9 * 1_024 * 1_024)
  expect(await n1.logs.excerpt('long.web.1', 2)).toEqual(['38  ', '39  '])
})

test('an excerpt ends with the reason, though the instance has been started again since', async () => {
  const [id, reason] = ['crash.web.1', 'ended with code 1']
  n1.write(id, 'starting')
  n1.write(id, 'no such database')
  n1.write(id, reason, Date.now(), 'aether')
  for (let line = 0; line < 30; line++) n1.write(id, `starting, ${line}: ${reason}`)
  expect(await n2.logs.excerpt(id, 2, reason)).toEqual(['no such database', reason])
  expect(await n2.logs.excerpt(id, 1, 'another')).toEqual([`starting, 29: ${reason}`])
})

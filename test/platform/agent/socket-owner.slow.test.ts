import { execFileSync, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { connect, createServer, type Socket } from 'node:net'
import { networkInterfaces } from 'node:os'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { describe, expect, onTestFinished, test } from 'vitest'
import { findSocketOwner } from '../../../src/platform/agent/socket-owner.disk.ts'

const addresses = Object.values(networkInterfaces()).flat()
const hasIpv6 = addresses.some(({ address }) => address === '::1')

const LISTENERS_AND_TARGETS = [
  ['127.0.0.1', '127.0.0.1'],
  ['127.0.0.2', '127.0.0.2'],
  ...(hasIpv6
    ? [
        ['::1', '::1'],
        ['::ffff:127.0.0.1', '127.0.0.1'],
        // As Java connects.
        ['127.0.0.1', '::ffff:127.0.0.1'],
      ]
    : []),
]

async function connection(listener: string, target: string) {
  const server = createServer({ allowHalfOpen: true, pauseOnConnect: true }).listen(0, listener)
  await once(server, 'listening')
  const client = connect({ port: server.address().port, host: target, allowHalfOpen: true })
  const [[accepted]] = await Promise.all([once(server, 'connection'), once(client, 'connect')])
  onTestFinished(() => {
    client.destroy()
    accepted.destroy()
    server.close()
  })
  return { client, accepted: accepted as Socket }
}

describe.runIf(process.platform === 'linux').each(LISTENERS_AND_TARGETS)(
  'a connection to a listener on %s by way of %s',
  (listener, target) => {
    test('has the user of its client', async () => {
      const { accepted } = await connection(listener, target)
      expect(await findSocketOwner(accepted)).toBe(process.getuid())
    })

    test('keeps it when the client has finished sending, and waits for the answer', async () => {
      const { client, accepted } = await connection(listener, target)
      await once(client.end(), 'finish')
      expect(await findSocketOwner(accepted)).toBe(process.getuid())
    })

    test.each(['destroy', 'resetAndDestroy'])('has no user after %s', async (close) => {
      const { client, accepted } = await connection(listener, target)
      // Node keeps the address once it was asked for.
      expect(accepted.remotePort).toBe(client.localPort)
      await once(client[close](), 'close')
      expect(await findSocketOwner(accepted)).toBe('closed')
    })
  },
)

const WITHOUT_FILE_DESCRIPTORS = `
  import { once } from 'node:events'
  import { closeSync, openSync } from 'node:fs'
  import { connect, createServer } from 'node:net'
  import { findSocketOwner } from '../../../src/platform/agent/socket-owner.disk.ts'

  const server = createServer().listen(0, '127.0.0.1')
  await once(server, 'listening')
  connect(server.address().port, '127.0.0.1')
  const [accepted] = await once(server, 'connection')
  const files = []
  try {
    for (;;) files.push(openSync('/dev/null'))
  } catch {
    const during = await findSocketOwner(accepted)
    for (const file of files) closeSync(file)
    console.log(JSON.stringify({ during, after: await findSocketOwner(accepted) }))
    process.exit()
  }
`

test.runIf(process.platform === 'linux')(
  'the user is unknown for as long as the node has no file descriptor left',
  () => {
    const command = 'ulimit -n 128 && exec "$0" --input-type=module'
    const output = execFileSync('sh', ['-c', command, process.execPath], {
      cwd: import.meta.dirname,
      input: WITHOUT_FILE_DESCRIPTORS,
      encoding: 'utf8',
    })
    expect(JSON.parse(output)).toEqual({ during: 'unknown', after: process.getuid() })
  },
)

const THROUGH_A_REDIRECT = `
  import { once } from 'node:events'
  import { connect, createServer } from 'node:net'
  import { InstanceCredentials } from '../../../src/platform/agent/instance-credentials.tcp.ts'

  const server = createServer().listen(8080, '127.0.0.1')
  await once(server, 'listening')
  const credentials = new InstanceCredentials({ hasSliceUsers: () => true })
  const isInstance = {}
  for (const port of [8080, 80]) {
    connect(port, '127.0.0.1')
    isInstance[port] = await credentials.findIsInstance((await once(server, 'connection'))[0])
  }
  console.log(JSON.stringify(isInstance))
  process.exit()
`

test('a connection through a redirected port gets no more rights than an instance', ({ skip }) => {
  const rules = [
    'add table ip t',
    'add chain ip t o { type nat hook output priority 0; }',
    'add rule ip t o tcp dport 80 redirect to :8080',
  ]
  const redirect = `ip link set lo up && nft '${rules.join('; ')}'`
  const canRedirect = spawnSync('unshare', ['--net', 'sh', '-c', redirect]).status === 0
  skip(!canRedirect, 'needs root, iproute2 and nftables')
  const command = `${redirect} && exec "$0" --input-type=module`
  const output = execFileSync('unshare', ['--net', 'sh', '-c', command, process.execPath], {
    cwd: import.meta.dirname,
    input: THROUGH_A_REDIRECT,
    encoding: 'utf8',
  })
  expect(JSON.parse(output)).toEqual({ 80: true, 8080: false })
})

test.runIf(process.platform === 'linux')(
  'the event loop goes on while the owners of many connections are looked up',
  async () => {
    const opening = Array.from({ length: 50 }, () => connection('127.0.0.1', '127.0.0.1'))
    const sockets = (await Promise.all(opening)).map(({ accepted }) => accepted)
    const owners = Promise.all(sockets.map(findSocketOwner))
    expect(await Promise.race([owners, nextTurn('a turn')])).toBe('a turn')
    expect(new Set(await owners)).toEqual(new Set([process.getuid()]))
  },
)

/** The bundled module of `caching` of the previous release against the handshake of `aether/slice/service`. */
import { execFileSync } from 'node:child_process'
import { hash } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { connectToPeer, ServiceListener } from 'aether/slice/service'
import { expect, onTestFinished, test } from 'vitest'
import { ContextNode } from '../../slice/context/fixture.ts'
import { freePort } from '../../support/fixture/port.ts'
import { PREVIOUS_RELEASE, unpackReleasedProgram } from '../../support/fixture/released.ts'
import { temporaryDirectory } from '../../support/fixture/server.ts'
import { RawClient } from '../redis/place.ts'

const pem = (name: string) =>
  readFileSync(join(import.meta.dirname, '../../support/fixture/tls', name), 'utf8')
const cluster = {
  certificate: pem('node.pem'),
  key: pem('node.key'),
  authority: pem('authority.pem'),
}
const host = '127.0.0.1'

test.each([
  ['without TLS', {}],
  ['with TLS', { cluster }],
])('%s, each accepts the other as a peer', async (_, tls) => {
  const [before, cwd] = [process.cwd(), temporaryDirectory()]
  const jar = join(
    unpackReleasedProgram(PREVIOUS_RELEASE, cwd),
    `lib/infra/caching-${PREVIOUS_RELEASE}.jar`,
  )
  execFileSync('jar', ['xf', jar, 'caching.mjs'], { cwd })
  const { slice } = await import(join(cwd, 'caching.mjs'))
  // The service keeps its files in its working directory.
  process.chdir(cwd)
  onTestFinished(() => process.chdir(before))

  const { promise: firstRequest, resolve } = Promise.withResolvers()
  const listener = new ServiceListener({ acceptPeer: (socket) => socket.once('data', resolve) })
  const [port, ownPort] = [await freePort(), await listener.listen([{ host, port: 0 }])]
  onTestFinished(() => listener.close())
  const status = { address: `${host}:${ownPort}`, boot: listener.boot }
  const members = [{ node: 'current', isUp: true, status }]
  const placement = { epoch: 1, members: [{ node: 'current', boot: listener.boot }], rows: ['0'] }
  const view = { self: 'released', peerSecret: 'mellon', tls, members, placement, blueprints: {} }
  listener.use(view)
  const node = await ContextNode.open()
  onTestFinished(() => node.close())
  await slice.start({
    ...node.inside,
    configuration: { memory: 16 * 1_024 ** 2 },
    environment: { isLocal: true, listeners: { redis: { bind: [{ host, port }], port } } },
    feed: { watch: (show) => show(view), report() {} },
    metrics: { counter: () => () => {}, gauge: () => () => {} },
  })
  onTestFinished(() => slice.stop())

  expect(`${await firstRequest}`).toContain('aether.beat')
  const { socket } = await connectToPeer(view, { address: `${host}:${port}` })
  onTestFinished(() => void socket.destroy())
  const peer = new RawClient(socket)
  expect(await peer.ask('aether.beat', 'current', '1')).toBe(':1')

  expect(await peer.ask('aether.script', 'return 1', 'shop')).toContain(hash('sha1', 'return 1'))
})

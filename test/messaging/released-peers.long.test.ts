/** The `messaging` module of the previous release and this one, as two processes of one cluster. */
import { execFileSync } from 'node:child_process'
import { hash } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { slice as current } from '../../src/messaging/driver.ts'
import { postMessaging } from '../support/fixture/messaging.ts'
import { freePort } from '../support/fixture/port.ts'
import { PREVIOUS_RELEASE, unpackReleasedProgram } from '../support/fixture/released.ts'
import { temporaryDirectory } from '../support/fixture/server.ts'
import { DEFAULTS, World } from './fixture.ts'
import { WireClient } from './kafka/wire-client.ts'

const pem = (name: string) =>
  readFileSync(join(import.meta.dirname, '../support/fixture/tls', name), 'utf8')
const cluster = {
  certificate: pem('node.pem'),
  key: pem('node.key'),
  authority: pem('authority.pem'),
}
const host = '127.0.0.1'

async function releasedSlice() {
  const directory = temporaryDirectory()
  const jar = join(
    unpackReleasedProgram(PREVIOUS_RELEASE, directory),
    `lib/infra/messaging-${PREVIOUS_RELEASE}.jar`,
  )
  execFileSync('jar', ['xf', jar, 'messaging.mjs'], { cwd: directory })
  return (await import(join(directory, 'messaging.mjs'))).slice
}

test.each([
  ['without TLS', {}],
  ['with TLS', { cluster }],
])('%s, each forwards HTTP and Kafka to the other', async (_, tls) => {
  const world = await World.open()
  onTestFinished(() => world.node.close())
  const members = []
  const blueprints = { shop: { settings: DEFAULTS, tokenSha256: hash('sha256', 'token') } }
  const view = { peerSecret: 'mellon', tls, blueprints, members }
  for (const [node, slice] of Object.entries({ released: await releasedSlice(), current })) {
    const port = await freePort()
    const member = { node, port }
    await slice.start({
      ...world.node.inside,
      clock: { nowMs: Date.now },
      newRequestId: () => crypto.randomUUID(),
      reportLoad() {},
      log: { info() {}, warn() {}, error() {} },
      configuration: {},
      environment: { listeners: { api: { bind: [{ host, port }], address: `${host}:${port}` } } },
      feed: {
        disconnectedMs: 0,
        identify: () => ({ kind: 'application', blueprint: 'shop' }),
        watch: (show) => Object.assign(member, { show }).show(view),
        report: ({ status }) => Object.assign(member, { status, boot: status.boot }),
      },
    })
    onTestFinished(() => slice.stop())
    members.push(member)
  }

  for (const owner of [0, 1]) {
    const placement = { epoch: owner + 1, members, rows: [`${owner}`] }
    for (const { show } of members) show({ ...view, placement })
    const { port } = members[1 - owner]
    const post = (path: string, body) => postMessaging(`${host}:${port}`, ':token', path, body)
    await post('/streams/orders/append', { messages: [{ value: `to ${owner}` }] })
    const { messages } = await post('/streams/orders/read', { from: 0 })
    expect(messages.map(({ value }) => value)).toEqual(['to 0', 'to 1'].slice(0, owner + 1))
    const kafka = await WireClient.logIn({ host, port, username: 'shop', password: 'token' })
    const { topics } = await kafka.ask('Metadata', { topics: null })
    expect(topics).toMatchObject([{ name: 'orders', errorCode: 0 }])
    kafka.socket.destroy()
  }
})

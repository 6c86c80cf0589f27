/**
 * Two nodes that do not reach each other, and a third one that reaches both.
 * @module-tag full-size
 */
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { aether } from '../../../cli/fixture.ts'
import { Client, noise } from '../../../maven/protocol/client.ts'
import { MiB } from '../../../maven/protocol/large.ts'
import { sendRequest } from '../../../support/fixture/cluster.ts'
import { Arena } from '../arena.ts'

const NODES = ['n1', 'n2', 'n3']
let arena: Arena
let clients: readonly Client[]

beforeAll(async () => {
  arena = await Arena.open({ seed: 11, founders: NODES })
  await arena.start()
  const { credentials, host } = arena.cluster
  clients = NODES.map((id) => new Client({ host, port: arena.node(id).httpPort }, credentials))
}, 60_000)

afterAll(async () => {
  for (const client of clients) client.close()
  await arena.close()
})

/** Each artifact has a partition of its own: of thirty every node leads some. */
const pathOf = (name: string) => `releases/org/${name}/app/1.0/app-1.0.jar`

/** Larger than a chunk, so that most of it goes another way than the small ones. */
const LARGE = noise(9 * MiB, 'large')
const SMALL = noise(1_000, 'small')

test.each([
  ['cut', () => arena.proxy.setBoth('n1', 'n2', { kind: 'cut' })],
  ['lost one way', () => arena.proxy.set('n1', 'n2', { kind: 'loss' })],
])(
  'with one link %s every node takes deploys and gives out everything, and no role moves',
  async (fault, begin) => {
    const { partitions } = await arena.status('n3')
    begin()
    for (let round = 0; round < 30; round++) {
      // The first rounds begin before the tunnels.
      if (round === 10) await arena.untilTunnels('n3', 2)
      const body = round % 10 === 0 ? LARGE : SMALL
      const paths = NODES.map((id) => pathOf(`${fault.replaceAll(' ', '-')}-${round}-${id}`))
      const puts = clients.map((client, place) => client.put(paths[place] as string, body))
      for (const { status, body } of await Promise.all(puts)) {
        expect([status, body.toString()]).toEqual([201, ''])
      }
      for (const client of clients) {
        for (const path of paths) {
          const { status, body: got } = await client.get(path)
          expect([status, got.equals(body)]).toEqual([200, true])
        }
        expect((await client.get(pathOf(`missing-${round}`))).status).toBe(404)
      }
    }
    expect((await arena.status('n3')).partitions?.led).toEqual(partitions?.led)
    await expectTunnelShown()
    arena.proxy.heal()
    await arena.untilTunnels('n3', 0)
    await arena.converge()
  },
)

async function expectTunnelShown(): Promise<void> {
  const { credentials: headers } = arena.cluster
  for (const id of NODES) {
    const { origin } = arena.node(id)
    const access = ['--server', origin, '--token', headers.Authorization.replace('Bearer ', '')]
    const { stdout } = await aether(['cluster', 'status', '--json', ...access])
    const link = { from: 'n1', to: 'n2', state: 'failing', through: 'n3' }
    expect(JSON.parse(stdout).links).toContainEqual(expect.objectContaining(link))
    const { body } = await sendRequest(`${origin}/metrics`, { headers })
    expect(body).toMatch(/^aether_link_up{service="",from="n1",to="n2",.*through="n3"} 0$/m)
  }
}

test('five nodes with one off and one link cut take every deploy', async () => {
  const founders = [...NODES, 'n4', 'n5']
  const five = await Arena.open({ seed: 11, founders })
  onTestFinished(() => five.close())
  await five.start()
  await five.node('n5').kill()
  five.proxy.setBoth('n1', 'n2', { kind: 'cut' })
  await five.untilTunnels('n1', 2)
  const { credentials, host } = five.cluster
  for (const id of founders.slice(0, 4)) {
    const client = new Client({ host, port: five.node(id).httpPort }, credentials)
    onTestFinished(() => client.close())
    for (let round = 0; round < 30; round++) {
      const name = `${id}-${round}`
      const body = round === 0 ? LARGE : noise(200_000, name)
      expect((await client.put(pathOf(name), body)).status).toBe(201)
    }
  }
})

/** Two nodes that do not reach each other, and a third one that reaches both. */
import { afterAll, beforeAll, expect, test } from 'vitest'
import { Client, noise } from '../../../maven/protocol/client.ts'
import { MiB } from '../../../maven/protocol/large.ts'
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
    arena.proxy.heal()
    await arena.converge()
  },
)

/** The disk of one node is full, and the others have room. */
import { afterAll, beforeAll, expect, test } from 'vitest'
import type { ClusterStatus } from '../../../../src/cluster/membership/index.ts'
import { PARTITION_COUNT } from '../../../../src/cluster/partition/index.ts'
import { ClusterFixture, sendRequest } from '../../../support/fixture/cluster.ts'
import { temporaryDirectory } from '../../../support/fixture/server.ts'
import { pomOf } from '../../bench/deploy.ts'
import { MavenClient } from '../maven-client.ts'
import { SmallDisk } from '../small-disk.ts'

const NODES = ['n1', 'n2', 'n3']
const MIB = 1_024 * 1_024
/** So many artifacts are of partitions that all three nodes lead. */
const ARTIFACTS = 24

let cluster: ClusterFixture
let client: MavenClient
let disk: SmallDisk | undefined

beforeAll(async () => {
  cluster = await ClusterFixture.found(NODES, { directory: temporaryDirectory() })
  disk = SmallDisk.mount(cluster.node('n3').data)
  for (const id of NODES) cluster.node(id).launch()
  await Promise.all(NODES.map((id) => cluster.node(id).ready()))
  await cluster.authorize()
  client = new MavenClient({
    nodes: () => NODES.map((id) => cluster.node(id)),
    credentials: () => cluster.credentials,
  })
}, 60_000)

afterAll(async () => {
  client.close()
  await cluster.close()
  disk?.unmount()
})

async function ledBy(id: string): Promise<number> {
  const { origin } = cluster.node('n1')
  const { body } = await sendRequest(`${origin}/api/v1/cluster`, { headers: cluster.credentials })
  const { partitions } = JSON.parse(body) as ClusterStatus
  return partitions?.led.find(({ node }) => node === id)?.partitions ?? 0
}

async function changeControlState(): Promise<void> {
  const { origin } = cluster.node('n1')
  for (let count = 0; count < 5; count++) {
    const headers = cluster.credentials
    const url = `${origin}/api/v1/control/user/k`
    const { status } = await sendRequest(url, { method: 'PUT', headers, body: `${count}` })
    expect(status).toBeLessThan(300)
  }
}

/** What each node says when something is done with each artifact through it. */
async function answers(ask: (id: string, artifact: string) => Promise<{ status: number }>) {
  const said = NODES.map(async (id) => {
    const statuses = new Set<number>()
    for (let at = 0; at < ARTIFACTS; at++) statuses.add((await ask(id, `app${at}`)).status)
    return [id, ...statuses]
  })
  return Promise.all(said)
}

/** Each node is given another version of each artifact, complete with its POM. */
function deploys(major: number) {
  return answers((id, artifact) => {
    const version = `${major}.${id}`
    const path = `releases/org/full/${artifact}/${version}/${artifact}-${version}.pom`
    const pom = pomOf('org.full', artifact, version).replace('>jar<', '>pom<')
    return client.once(cluster.node(id), 'PUT', path, Buffer.from(pom))
  })
}

/** Metadata is asked of the primary. */
function reads() {
  return answers((id, artifact) => {
    const path = `releases/org/full/${artifact}/maven-metadata.xml`
    return client.once(cluster.node(id), 'GET', path)
  })
}

test('the others lead until it has room again, and every node takes uploads and answers reads', async (context) => {
  if (disk === undefined) return context.skip('this user may not mount a small disk')
  const taken = NODES.map((id) => [id, 201])
  const found = NODES.map((id) => [id, 200])
  await expect.poll(() => ledBy('n3')).toBeGreaterThan(0.3 * PARTITION_COUNT)
  const before = await ledBy('n3')
  expect(await deploys(1)).toEqual(taken)
  // So far that the node does not even learn of later tables: its log of the control state has no room for them.
  disk.fill(40 * MIB)
  await changeControlState()
  await expect.poll(() => ledBy('n3')).toBe(0)
  expect(await deploys(2)).toEqual(taken)
  expect(await reads()).toEqual(found)
  disk.free()
  await expect.poll(() => ledBy('n3'), { timeout: 40_000 }).toBe(before)
  expect(await deploys(3)).toEqual(taken)
})

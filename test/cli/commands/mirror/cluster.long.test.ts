import { afterAll, expect, test } from 'vitest'
import { sendRequest } from '../../../support/fixture/cluster.ts'
import { temporaryDirectory } from '../../../support/fixture/server.ts'
import { sharedCluster } from '../../../support/fixture/shared-cluster.ts'
import { aether } from '../../fixture.ts'
import { Publisher } from './sides.ts'

const [outside, inside] = [await sharedCluster(), await sharedCluster()]
const central = await Publisher.start()
afterAll(() => central.upstream.close())

async function run(cluster, node: string, ...args: readonly string[]) {
  const token = Object.values(cluster.credentials).join().replace('Bearer ', '')
  const env = { AETHER_SERVER: cluster.node(node).origin, AETHER_TOKEN: token }
  const ran = await aether(['--json', ...args], { env })
  expect(ran.exitCode, ran.stderr).toBe(0)
  return JSON.parse(ran.stdout)
}

function get(cluster, node: string, path: string, headers = cluster.credentials) {
  return sendRequest(`${cluster.node(node).origin}/repository/public/${path}`, { headers })
}

test('all nodes sign with one key, trust it, and give the recorded answers', async () => {
  const nodes = ['n1', 'n2', 'n3']
  const [used, lost] = ['1.5', '1.6'].map((version) => central.artifact(`org.r:a:${version}`))
  const listing = central.listing('org/r/a', '1.5', '1.6')
  const absent = 'org/r/b/1/b-1.pom'
  await run(outside, 'n1', 'repo', 'add', 'central', '--url', central.upstream.url)
  const begun = await sendRequest(`${outside.node('n1').origin}/api/v1/mirror/recordings`, {
    method: 'POST',
    headers: outside.credentials,
    body: JSON.stringify({ site: 'a' }),
  })
  const build = { Authorization: `Bearer ${JSON.parse(begun.body).token}` }
  for (const [at, path] of [listing, used.pom, used.jar, lost.pom, absent].entries()) {
    const status = async () => (await get(outside, nodes[at % 3], path, build)).status
    await expect.poll(status).toBe(path === absent ? 404 : 200)
  }

  const keys = await Promise.all(nodes.map((node) => run(outside, node, 'mirror', 'key')))
  const [key, ...others] = new Set(keys.map(({ publicKey }) => publicKey))
  expect(others).toEqual([])
  const medium = temporaryDirectory()
  const { parts } = await run(outside, 'n3', 'mirror', 'export', '--for', 'a', '-o', medium)
  expect(await run(outside, 'n2', 'mirror', 'export', '--for', 'a', '-o', medium)).toMatchObject({
    parts: [],
  })

  await run(inside, 'n1', 'mirror', 'trust', key)
  await run(inside, 'n2', 'mirror', 'import', parts[0].path)
  for (const node of nodes) {
    await expect.poll(async () => (await get(inside, node, used.jar)).status).toBe(200)
    expect((await get(inside, node, absent)).status).toBe(404)
    expect((await get(inside, node, 'org/r/b/2/b-2.pom')).status).toBe(403)
    expect(String((await get(inside, node, listing)).body)).toContain('<release>1.5<')
    await get(inside, node, `org/r/${node}/1/${node}-1.pom`)
  }
  await expect
    .poll(async () => (await run(inside, 'n1', 'mirror', 'wanted')).wanted)
    .toEqual(['org.r:b:1', 'org.r:b:2', 'org.r:n1:1', 'org.r:n2:1', 'org.r:n3:1'])
})

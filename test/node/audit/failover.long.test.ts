import { expect, onTestFinished, test, vi } from 'vitest'
import { aether } from '../../cli/fixture.ts'
import { ClusterFixture, sendRequest } from '../../support/fixture/cluster.ts'
import { temporaryDirectory } from '../../support/fixture/server.ts'
import { startReceiver } from './receiver.ts'

test('another node sends the webhooks of one that was killed', async () => {
  const ids = ['n1', 'n2', 'n3']
  const cluster = await ClusterFixture.found(ids, { directory: temporaryDirectory() })
  onTestFinished(() => cluster.close())
  await Promise.all(ids.map((id) => cluster.node(id).start()))
  await Promise.all(ids.map((id) => cluster.node(id).ready()))
  await cluster.authorize()
  const headers = cluster.credentials
  const env = {
    AETHER_SERVER: cluster.node('n3').origin,
    AETHER_TOKEN: headers.Authorization.slice('Bearer '.length),
  }
  const json = async (...args) => JSON.parse((await aether([...args, '--json'], { env })).stdout)
  const until = (check) => vi.waitFor(check, { timeout: 60_000, interval: 100 })
  let status = 503
  const receiver = await startReceiver(() => status)
  const { secret } = await json('webhook', 'add', 'all', receiver.url)
  const deploy = async (id) => {
    const url = `${cluster.node(id).origin}/repository/releases/g/${id}/1/${id}-1.jar`
    expect(await sendRequest(url, { method: 'PUT', headers, body: id })).toMatchObject({
      status: 201,
    })
  }
  for (const id of ids) await deploy(id)
  await until(async () => {
    expect(await json('webhook', 'list')).toMatchObject({ webhooks: [{ pending: 3 }] })
    const { entries } = await json('audit', '--action', 'deploy')
    expect(entries.map(({ artifact }) => artifact.artifactId).sort()).toEqual(ids)
  })

  await cluster.node('n1').kill()
  status = 204
  await until(async () => {
    expect(await json('webhook', 'list')).toMatchObject({ webhooks: [{ pending: 0 }] })
  })
  // A message that was still in the killed node's outbox can come twice, with the same id.
  const names = receiver.accepted(secret).map(({ data }) => data.artifactId)
  expect(new Set(names)).toEqual(new Set(ids))
  expect(new Set(receiver.requests.map((it) => it.headers['webhook-id'])).size).toBe(ids.length)
})

import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { Admin } from '../../backup/fixture.ts'
import { ClusterFixture } from '../../support/fixture/cluster.ts'
import { unpackReleasedProgram } from '../../support/fixture/released.ts'
import { temporaryDirectory } from '../../support/fixture/server.ts'
import { chainOf, directoryOf, filesOf, uploadsOf, versionsIn } from './release.ts'

const LAUNCHER = join(import.meta.dirname, '../../../bin/aether.mjs')
const SOON = { timeout: 40_000, interval: 200 }

async function startMixedCluster(release = '0.4.0') {
  const old = join(unpackReleasedProgram(release, temporaryDirectory()), 'bin/aether.mjs')
  const cluster = await ClusterFixture.found(['n1', 'n2', 'n3'], {
    directory: temporaryDirectory(),
    launcher: (id) => (id === 'n3' ? old : LAUNCHER),
  })
  onTestFinished(() => cluster.close())
  for (const node of cluster.nodes.values()) node.launch()
  await Promise.all(cluster.running().map((node) => node.ready()))
  await cluster.authorize()
  const token = cluster.credentials.Authorization.replace('Bearer ', '')
  return cluster.running().map(({ origin }) => new Admin(origin, token, temporaryDirectory()))
}

test('beside a node of 0.4.0 modules are promoted, and stages are refused', async () => {
  const nodes = await startMixedCluster()
  const [current, , old] = nodes
  expect((await current.run('stage', 'open')).stderr).toMatch(/0\.5\.0.*aether cluster status/)
  const add = () => current.run('repo', 'add', 'candidates', '--type', 'hosted', '--no-public')
  await expect.poll(add, SOON).toMatchObject({ exitCode: 0 })
  const projects = chainOf('com.acme', '1.0', 20)
  for (const [path, body] of uploadsOf(projects))
    expect((await current.send('PUT', `/repository/candidates/${path}`, body)).ok).toBe(true)

  const metadataOf = (name) => `/repository/releases/${directoryOf(name)}/maven-metadata.xml`
  const flags = ['com.acme:parent:1.0', '--modules', '--from', 'candidates', '--to', 'releases']
  let isPromoted = false
  const promoting = current.json('promote', ...flags).finally(() => (isPromoted = true))
  // The older node finds reservations among the records of this artifact.
  while (!isPromoted) expect(await old.digest(metadataOf('com.acme:m19'))).not.toBe(500)
  expect((await promoting).artifacts).toHaveLength(21)

  for (const node of nodes) {
    for (const [path, body] of filesOf(projects))
      expect(await node.text(`/repository/releases/${path}`)).toBe(body)
    for (const name of Object.keys(projects))
      expect(versionsIn(await node.text(metadataOf(name)))).toEqual(['1.0'])
    const { artifacts } = await node.json('promote', ...flags)
    expect(artifacts.filter(({ isNew }) => isNew)).toEqual([])
  }
}, 200_000)

test('beside a node of 0.5.0 stage run uses a plain stage, and says so', async () => {
  const [current, , old] = await startMixedCluster('0.5.0')
  await expect.poll(() => current.run('stage', 'open'), SOON).toMatchObject({ exitCode: 0 })
  for (const [version, node] of [current, old].entries()) {
    const files = filesOf({ [`com.acme:a:${version}`]: {} })
    const script = `const headers = { Authorization: 'Bearer ' + process.env.AETHER_TOKEN }
      for (const [path, body] of ${JSON.stringify(files)})
        await fetch(process.env.AETHER_STAGE_URL + '/' + path, { method: 'PUT', headers, body })`
    expect(await node.run('stage', 'run', '--', process.execPath, '-e', script)).toMatchObject({
      exitCode: 0,
      stderr: expect.stringContaining('older than 0.6.0'),
    })
  }
}, 200_000)

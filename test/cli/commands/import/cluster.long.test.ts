import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { Actor } from '../../../node/access/fixture.ts'
import { ClusterFixture } from '../../../support/fixture/cluster.ts'
import { temporaryDirectory } from '../../../support/fixture/server.ts'

/** More than a batch. Each file has its own path as its content. */
const PATHS = Array.from({ length: 300 }, (_, at) => {
  const [artifact, version] = [`lib${at % 10}`, Math.floor(at / 10)]
  return `com/acme/${artifact}/${version}/${artifact}-${version}.jar`
})

async function importAndRead(importer: Actor, reader: Actor) {
  const root = temporaryDirectory()
  for (const path of PATHS) {
    mkdirSync(dirname(join(root, path)), { recursive: true })
    writeFileSync(join(root, path), path)
  }
  for (const newFiles of [PATHS.length, 0]) {
    const { repositories } = await importer.json(`import ${root}`)
    expect(repositories.releases).toMatchObject({ files: PATHS.length, newFiles })
  }
  for (const path of PATHS) expect((await reader.get(`releases/${path}`)).text).toBe(path)
}

test('what is imported through one of three nodes is read through another', async () => {
  const cluster = await ClusterFixture.found(['n1', 'n2', 'n3'], {
    directory: temporaryDirectory(),
  })
  onTestFinished(() => cluster.close())
  const nodes = [...cluster.nodes.values()]
  await Promise.all(nodes.map((node) => node.start()))
  await Promise.all(nodes.map((node) => node.ready()))
  await cluster.authorize()
  const token = cluster.credentials['Authorization']?.replace('Bearer ', '')
  const [first, second] = nodes.map(({ origin }) => new Actor(origin, token))
  await importAndRead(first, second)
})

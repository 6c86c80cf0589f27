/** The model is a single node, whose local reads are never stale. */
import { createHash } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { decodeReferences, REFERENCES_KEY } from '../../../src/cluster/blob/manifest.ts'
import { scanVersions } from '../../../src/maven/store/fact-scans.ts'
import { scanRecords } from '../../../src/maven/store/records-view.ts'
import { newRemovalCause } from '../../../src/maven/write/removal.ts'
import { rounds } from '../../support/fixture/seed.ts'
import { metadataNaming } from '../protocol/client.ts'
import { openReplicatedRepository } from '../replicated-fixture.ts'

const CONTENTS = [Buffer.from('one'), Buffer.from('two'), Buffer.alloc(70_000)]
const LAGGING = 2

const mostly = (usual, ...others) => fc.constantFrom(usual, usual, usual, ...others)

const anyStep = fc.record({
  kind: fc.constantFrom('file', 'file', 'sha1', 'sha1', 'md5', 'metadata', 'purge', 'catch-up'),
  node: mostly(LAGGING, 0, 1),
  repository: mostly('r', 'other'),
  version: mostly('1', '2'),
  extension: mostly('jar', 'pom'),
  content: mostly(0, 1, 2),
})

const USUAL = { node: LAGGING, repository: 'r', version: '1', extension: 'jar', content: 0 }
const step = (kind: string, more = {}) => ({ ...USUAL, kind, ...more })

const EXAMPLES = [
  [step('file'), step('catch-up'), step('file', { content: 1 }), step('sha1')],
  [step('file'), step('sha1'), step('catch-up'), step('file', { content: 1 }), step('md5')],
  [step('file'), step('catch-up'), step('purge'), step('sha1')],
  [step('file', { node: 0 }), step('file', { repository: 'other' })],
  [step('file'), step('catch-up'), step('sha1', { node: 0, content: 1 }), step('metadata')],
  [step('file', { content: 2 }), step('catch-up'), step('purge'), step('file', { content: 2 })],
]

test(
  'a node with a stale replica answers and stores what a single node does',
  async () => {
    await using cluster = await openReplicatedRepository()
    using disk = holdCommits(cluster.world.engine(LAGGING + 1))
    let artifacts = 0
    let staleReads = 0
    const property = fc.property(fc.array(anyStep, { minLength: 8 }), async (steps) => {
      const artifactId = `a${artifacts++}`
      for (const step of steps) {
        if (step.kind === 'catch-up') {
          await disk.releaseDuring(cluster.replicated)
          continue
        }
        const place = placeOf(artifactId, step)
        const node = cluster.nodes[step.node]
        const local = node.store.peekFile(place)
        const current = cluster.nodes[0].store.peekFile(place)
        if (local && local.version.seq !== current?.version.seq) staleReads++
        const observe = async (node) => ({
          answer: await perform(cluster, node, place, step),
          ...(await stateOf(node, place)),
        })
        expect(await observe(node)).toEqual(await observe(cluster.single))
      }
    })
    await fc.assert(property, { numRuns: rounds(25, 150), examples: EXAMPLES.map((it) => [it]) })
    expect(staleReads).toBeGreaterThan(5)
  },
  rounds(60_000, 200_000),
)

test('a failover fails no write that a stale replica has made seem necessary', async () => {
  await using cluster = await openReplicatedRepository()
  const { world, nodes } = cluster
  const place = placeOf('a', USUAL)
  await perform(cluster, nodes[0], place, step('file'))
  await perform(cluster, nodes[0], placeOf('large', USUAL), step('file', { content: 2 }))
  await expect.poll(() => nodes[LAGGING].store.localFile(place)).toBeDefined()
  const digest = createHash('sha256').update(CONTENTS[2]).digest('hex')
  const referencesOn = (node) => node.map.space('blobs').peek(digest, REFERENCES_KEY)
  await expect.poll(() => referencesOn(nodes[LAGGING])).toBeDefined()
  using _disk = holdCommits(world.engine(LAGGING + 1))
  const writeThrough = (node) =>
    Promise.all([
      node.tree.add('r', 'org'),
      node.locations.add('r', 'org/b'),
      node.store.blobs.retain(digest),
      perform(cluster, node, place, step('sha1')),
    ])
  await writeThrough(nodes[0])

  // The first attempts get no response, and their retries meet a conflict.
  world.network.pause(world.id(1))
  const repeated = writeThrough(nodes[LAGGING])
  await sleep(100)
  world.elect(2)
  world.network.resume(world.id(1))

  expect(await repeated).toMatchObject([{ ok: true }, { ok: true }, { ok: true }, 'unchanged'])
  const references = await nodes[1].map.space('blobs').get(digest, REFERENCES_KEY)
  expect(decodeReferences(references.value.value)).toHaveLength(3)
})

/** Makes a disk hang, while its node stays connected. */
function holdCommits(engine) {
  const commit = engine.commit.bind(engine)
  let gate = Promise.withResolvers<void>()
  engine.commit = (operations) => gate.promise.then(() => commit(operations))
  return {
    async releaseDuring(work: () => Promise<void>) {
      gate.resolve()
      await work()
      gate = Promise.withResolvers()
    },
    [Symbol.dispose]: () => gate.resolve(),
  }
}

function placeOf(artifactId: string, { repository, version, extension }) {
  const artifactDirectory = `com/acme/${artifactId}`
  const path = `${artifactDirectory}/${version}/${artifactId}-${version}.${extension}`
  return { repository, artifactDirectory, partitionKey: `${repository}/${artifactDirectory}`, path }
}

async function perform(cluster, node, { artifactDirectory, path }, step) {
  const { kind, version, content } = step
  const repository = { ...cluster.single.repository, name: step.repository }
  const put = (path: string, body) => cluster.put(node, path, Buffer.from(body), repository)
  switch (kind) {
    case 'file':
      return put(path, CONTENTS[content])
    case 'metadata':
      return put(`${artifactDirectory}/maven-metadata.xml`, metadataNaming(version))
    case 'purge': {
      const cause = newRemovalCause(node.store, { entryPoint: 'purge', name: 'someone' })
      return (await node.remover.remove(repository, path, { cause })).error?.kind
    }
    default:
      return put(`${path}.${kind}`, createHash(kind).update(CONTENTS[content]).digest('hex'))
  }
}

async function stateOf({ store, facts, locations, map }, place) {
  const { repository, artifactDirectory } = place
  const { value: file } = await store.file(place)
  const { sums, verified, mismatched } = file?.record ?? {}
  const source = file && (await store.readSource(place, file)).value
  const references = sums && (await map.space('blobs').get(sums.sha256, REFERENCES_KEY)).value
  const { value: versions } = await facts.versions(repository, artifactDirectory)
  expect(versions).toEqual((await scanVersions(store, place)).value.versions)
  const version = place.path.split('/').at(-2)
  const { value: records } = await facts.records(place, version)
  expect(records).toEqual((await scanRecords(store, place, version)).value.view.value)
  return {
    record: { sums, verified, mismatched },
    bytes: source?.bytes && Buffer.from(source.bytes).toString(),
    blobReferences: references && decodeReferences(references.value).length,
    versions: new Set(versions.values().map(({ updatedMs: _, ...summary }) => summary)),
    locations: await locations.read(artifactDirectory),
  }
}

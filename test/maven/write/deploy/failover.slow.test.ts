import { hash } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import { beforeEach, expect, test } from 'vitest'
import { FILE_SPACE } from '../../../../src/base/stored-names.ts'
import { decodeReferences, REFERENCES_KEY } from '../../../../src/cluster/blob/manifest.ts'
import { partitionOf } from '../../../../src/cluster/map/partitioning.ts'
import { useVirtualTime } from '../../../support/fixture/virtual-time.ts'
import { deployerNamed } from '../../fixture.ts'
import { openReplicatedRepository } from '../../replicated-fixture.ts'

const CONTENT = Buffer.alloc(70_000, 'one')
const OTHER = Buffer.alloc(70_000, 'two')
const MANIFEST = partitionOf('blobs', hash('sha256', CONTENT))
const RECORDS = partitionOf(FILE_SPACE, 'r/com/acme/app')

const jar = (version) => `com/acme/app/${version}/app-${version}.jar`

beforeEach(useVirtualTime)

/** Opens a cluster in which the first node leads only this partition. */
const openWithFirstLeading = (partition) =>
  openReplicatedRepository({ leader: (each) => (each === partition ? 1 : 2), tickMs: 100 })

/** Begins the uploads on the other nodes, and sends their bodies while the first node is paused. */
async function uploadDuringFailover({ world, nodes, single }, files) {
  await nodes[1].store.blobs.stat(hash('sha256', CONTENT))
  const uploads = []
  for (const [at, [path, body]] of files.entries()) {
    const request = { repository: single.repository, path, actor: deployerNamed('someone') }
    const { value: upload } = await nodes[1 + (at % 2)].deployer.begin(request)
    uploads.push(() => upload.receive(ReadableStream.from([body])))
  }
  world.network.pause(world.id(1))
  const stored = Promise.all(uploads.map((send) => send()))
  await sleep(1_000)
  world.elect(2)
  return (await stored).map(({ value, error }) => value?.outcome ?? error.kind)
}

async function referencesTo(content: Buffer, { nodes }) {
  const found = await nodes[1].map.space('blobs').get(hash('sha256', content), REFERENCES_KEY)
  return found.value ? decodeReferences(found.value.value) : []
}

test.each(['known', 'new'])('uploads of the same %s content outlast a paused node', async (age) => {
  await using cluster = await openWithFirstLeading(MANIFEST)
  await cluster.put(cluster.nodes[1], jar(0), age === 'known' ? CONTENT : OTHER)
  const files = [1, 2, 3, 4].map((version) => [jar(version), CONTENT])
  expect(await uploadDuringFailover(cluster, files)).toEqual(Array(4).fill('created'))
  expect(await referencesTo(CONTENT, cluster)).toHaveLength(age === 'known' ? 5 : 4)
})

test.each([
  ['unchanged', CONTENT],
  ['exists', OTHER],
])('the loser of a race for one path gets %s, and keeps its blob', async (outcome, content) => {
  await using cluster = await openWithFirstLeading(RECORDS)
  await cluster.put(cluster.nodes[1], jar(0), Buffer.from('earlier'))
  const files = [CONTENT, content].map((body) => [jar(1), body])
  expect((await uploadDuringFailover(cluster, files)).sort()).toEqual(['created', outcome])
  const references = await Promise.all([CONTENT, OTHER].map((it) => referencesTo(it, cluster)))
  expect(references.flat()).toHaveLength(2)
})

test('a second write does not share the blob reference of an undecided write', async () => {
  await using cluster = await openWithFirstLeading(RECORDS)
  await cluster.put(cluster.nodes[1], jar(0), Buffer.from('earlier'))
  await cluster.put(cluster.nodes[1], `${jar(1)}.sha1`, Buffer.from(hash('sha1', CONTENT)))
  expect(await uploadDuringFailover(cluster, [[jar(1), CONTENT]])).toEqual(['created'])
  expect(await referencesTo(CONTENT, cluster)).toHaveLength(2)
})

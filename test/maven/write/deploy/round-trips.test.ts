import { expect, test, vi } from 'vitest'
import { uploadsOf } from '../../module-deploy.ts'
import { openReplicatedRepository } from '../../replicated-fixture.ts'

test.each([
  { jarBytes: 20_000, through: [1] },
  { jarBytes: 200_000, through: [1] },
  { jarBytes: 20_000, through: [0, 1] },
])(
  'a module with a jar of $jarBytes bytes needs five confirmed reads through the nodes $through',
  async ({ jarBytes, through }) => {
    await using cluster = await openReplicatedRepository()
    const jar = new Uint8Array(jarBytes)
    let turn = 0
    const deploy = async (artifactId: string, version: string) => {
      const reads: number[] = []
      for (const [path, body] of uploadsOf({ groupId: 'com.acme', artifactId, version, jar })) {
        const before = cluster.confirmedReads()
        const node = cluster.nodes[through[turn++ % through.length]]
        expect(['created', 'replaced', 'unchanged']).toContain(await cluster.put(node, path, body))
        reads.push(cluster.confirmedReads() - before)
        await cluster.replicated()
      }
      return reads
    }
    // A node confirms once that the directories and the location of an earlier deploy exist.
    await deploy('app', '1')

    const fiveReads = [1, 0, 1, 1, 0, 1, 1, 0, 0]
    for (const version of ['2', '3', '4', '5']) {
      expect(await deploy('app', version)).toEqual(fiveReads)
    }
    if (through.length === 1) expect(await deploy('new', '1')).toEqual(fiveReads)
  },
)

test("a large jar's checksums cost one write, and do not read the jar again", async () => {
  await using cluster = await openReplicatedRepository()
  const [node] = cluster.nodes
  const jar = new Uint8Array(200_000).fill(7)
  const [file, ...others] = uploadsOf({ groupId: 'com.acme', artifactId: 'app', version: '1', jar })
  await cluster.put(node, ...file)
  using write = vi.spyOn(node.store, 'write')
  using read = vi.spyOn(node.store.blobs, 'get')
  for (const sum of others.slice(0, 2)) expect(await cluster.put(node, ...sum)).toBe('created')
  expect(write).toHaveBeenCalledTimes(1)
  expect(read).not.toHaveBeenCalled()
})

test('a new directory without a majority is unavailable, as if it had been read first', async () => {
  await using cluster = await openReplicatedRepository({ waitMs: 500 })
  const { tree } = cluster.nodes[0]
  await expect.poll(() => tree.add('r', 'com')).toMatchObject({ ok: true })
  cluster.world.kill(2)
  cluster.world.kill(3)
  expect(await tree.add('r', 'org')).toMatchObject({ error: { kind: 'unavailable' } })
})

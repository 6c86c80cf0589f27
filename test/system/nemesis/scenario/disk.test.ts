/** What may become of a node's disk while the others go on. */
import { watch } from 'node:fs'
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { expect, onTestFinished, test, vi } from 'vitest'
import type { ClusterNode } from '../../../support/fixture/cluster.ts'
import { trial } from './trial.ts'

const THREE = ['n1', 'n2', 'n3']

test('a node that returns with an older image or an empty disk stops, until it is added as a new one', () =>
  trial(THREE, async ({ arena, commits }) => {
    const node = arena.node('n3')
    const image = join(arena.directory, 'image')
    await node.stop()
    await node.saveData(image)
    await node.start()
    await node.ready()
    await commits(100)
    await node.kill()
    await node.restoreData(image)
    expect(await refusalOf(node)).toContain('aether cluster remove n3')
    await commits(20)

    await rm(node.data, { recursive: true })
    const refusal = await refusalOf(node)
    expect(refusal).toMatch(/aether: .*\bn3\b.*data directory/)
    expect(refusal).toMatch(/aether cluster remove n3.*aether cluster add n3/s)
    expect(refusal).not.toMatch(/^\s+at /m)
    await commits(20)

    await arena.cluster.empty('n3')
    node.launch()
    await arena.remove('n3', 'n1')
    await arena.admit('n3', 'n2')
  }))

test('a node that was away for long takes nobody back, and gets a snapshot although it is killed on the way', () =>
  trial(THREE, async ({ arena, outdate }) => {
    const [n1, n2, n3] = arena.nodes()
    await n3.kill()
    await outdate('n1')
    expect(await arena.metric('aether_consensus_snapshots_total')).toBeGreaterThan(0)
    await n1.kill()
    const { slot } = await arena.status('n2')
    await n2.kill()

    // n3 has an old snapshot to offer, and is the only one whom n2 meets.
    n2.launch()
    await killWhileSavingSnapshot(n3)
    await n3.start()
    const { slot: first } = await arena.until('n2', (status) => status.slot > 0)
    expect(first).toBeGreaterThanOrEqual(slot - 1)
    await Promise.all([n2.ready(), n3.ready()])
    expect((await arena.status('n2')).slot).toBeGreaterThanOrEqual(slot)
    await arena.until('n3', (status) => status.slot >= slot)
    await arena.start()
  }))

/** Starts a node that has to fail, and returns what it has logged since. */
async function refusalOf(node: ClusterNode): Promise<string> {
  const logged = node.logTail(Infinity).length
  node.launch()
  expect(await node.ends()).toEqual({ code: 1, signal: null })
  return node.logTail(Infinity).slice(logged)
}

/** Starts the node, and kills it as soon as it begins to write the snapshot that it has fetched. */
async function killWhileSavingSnapshot(node: ClusterNode): Promise<void> {
  const watcher = watch(join(node.data, 'consensus'), (_, name) => {
    if (name !== 'snapshot.tmp') return
    watcher.close()
    void node.kill()
  })
  onTestFinished(() => watcher.close())
  node.launch()
  await vi.waitUntil(() => !node.isRunning, { timeout: 120_000 })
}

/**
 * Partitions move between real nodes. `sim/stack/moves.long.test.ts` has more moves, in virtual
 * time.
 * @module-tag full-size
 */
import { expect, test } from 'vitest'
import { concurrently } from '../../../../src/base/concurrently.ts'
import { aether } from '../../../cli/fixture.ts'
import { including } from '../../../cluster/status-summary.ts'
import { rounds, SEED } from '../../../support/fixture/seed.ts'
import { Random } from '../../sim/random.ts'
import { Arena } from '../arena.ts'
import { hex } from '../build.ts'
import { RepositoryLoad } from '../repository-load.ts'
import { judgeRepository } from '../repository-verdict.ts'

const THREE = ['n1', 'n2', 'n3']

test('a new node takes over from a drained one, and the cluster shrinks to it while nodes are killed', () =>
  underBuilds(async (arena, expectAllFiles) => {
    const joiner = await arena.cluster.prepareJoiner('n4')
    joiner.launch()
    await arena.admit('n4', 'n1')
    await arena.until('n1', ({ partitions }) => partitions?.moves !== undefined)
    // Under load, n1 may briefly have no quorum.
    const status = async () => JSON.parse((await cluster(arena, 'n1', 'status', '--json')).stdout)
    const nodes = including({
      node: 'n1',
      incoming: 0,
      outgoing: expect.toSatisfy((count) => count > 0),
    })
    await expect.poll(status).toMatchObject({ hasQuorum: true, partitions: { moves: { nodes } } })

    const ended = arena.node('n1').ends()
    await killDuringMoves(arena, 'n4')
    arena.members = ['n2', 'n3', 'n4']
    const drained = await cluster(arena, 'n1', 'drain', 'n1')
    expect(drained.exitCode, drained.stderr).toBe(0)
    expect((await ended).code).toBe(0)
    await arena.settle('n2')

    await arena.node('n2').kill()
    await arena.remove('n2', 'n4')
    await expectAllFiles()
    const refused = await cluster(arena, 'n4', 'remove', 'n3')
    expect(refused.exitCode).toBe(1)
    expect(refused.stderr).toContain('aether cluster drain n3')

    await Promise.all([arena.drain('n3', 'n4'), killDuringMoves(arena, 'n3')])
    await arena.node('n4').kill()
    await arena.start()
    expect((await arena.settle('n4')).members).toMatchObject([{ id: 'n4', replicas: 1_024 }])
  }))

test('two nodes that are lost at once are removed only by force, and the rest goes on', async () => {
  const founders = [...THREE, 'n4', 'n5']
  const arena = await Arena.open({ seed: SEED, founders, replaceAfter: '3s' })
  try {
    await arena.start()
    await arena.until('n3', ({ partitions }) => partitions?.awaitsUpgrade === undefined)
    await Promise.all(['n1', 'n2'].map((id) => arena.node(id).kill()))
    // A node is ready once it reaches a majority, so n3 may not have connected to n4 and n5 yet.
    await arena.until('n3', ({ members }) =>
      members.every((it) => (['n1', 'n2'].includes(it.id) ? it.isAbsent : it.isConnected)),
    )
    const refused = await cluster(arena, 'n3', 'remove', 'n1', '--json')
    expect(JSON.parse(refused.stdout).error.cause).toBe('would-lose-data')
    for (const id of ['n1', 'n2']) {
      expect((await cluster(arena, 'n3', 'remove', id, '--force')).exitCode).toBe(0)
    }
    expect((await arena.status('n3')).partitions.stranded).toBeGreaterThan(0)
    expect((await cluster(arena, 'n3', 'status')).stdout).toContain('aether cluster accept-loss')
    expect((await cluster(arena, 'n3', 'accept-loss')).exitCode).toBe(0)
    await arena.until('n3', ({ partitions }) => partitions && !partitions.withoutMajority)
    await expect.poll(() => cluster(arena, 'n3', 'replicas', '5')).toMatchObject({ exitCode: 0 })
    await arena.until('n4', ({ partitions }) => partitions?.replicas === 5)
  } finally {
    await arena.close()
  }
})

/** Runs `scenario` under builds. At the end every member has to serve every acknowledged file. */
async function underBuilds(
  scenario: (arena: Arena, expectAllFiles: () => Promise<void>) => Promise<void>,
): Promise<void> {
  const arena = await Arena.open({ seed: SEED, founders: THREE })
  const load = new RepositoryLoad({
    random: new Random(SEED),
    builders: 4,
    readers: 2,
    thinkMs: rounds(3_000, 1_000),
    nodes: () => arena.nodes(),
    credentials: () => arena.cluster.credentials,
  })
  const expectAllFiles = async () => {
    const ledger = load.ledger
    const paths = ledger.acknowledgedPaths().filter((path) => path.startsWith('releases/'))
    for (const node of arena.nodes()) {
      await concurrently(paths, 8, async (path) => {
        const { status, body } = await load.client.once(node, 'GET', path)
        expect([path, status, hex('sha256', body)]).toEqual([path, 200, ledger.acknowledged(path)])
      })
    }
  }
  try {
    await arena.start()
    void load.start()
    for (let done = 0; done <= 10; done++) {
      await expect.poll(() => load.outcomes.deploys, { timeout: 120_000 }).toBeGreaterThan(done)
    }
    await scenario(arena, expectAllFiles)
    await load.stop()
    expect(load.faults).toEqual([])
    expect(load.givenUp).toEqual([])
    expect((await judgeRepository(load.ledger, load.client, arena.nodes())).faults).toEqual([])
    expect(arena.crashes()).toEqual([])
  } catch (cause) {
    for (const node of arena.cluster.nodes.values()) console.log(`${node.id}: ${node.logTail()}`)
    throw cause
  } finally {
    load.close()
    await load.stop()
    await arena.close()
  }
}

/** Kills the node once some partitions are between their old and new replicas, and restarts it. */
async function killDuringMoves(arena: Arena, id: string): Promise<void> {
  const before = (await arena.until(id, () => true)).partitions?.tableVersion ?? 0
  await arena.until(id, ({ partitions }) => {
    return partitions?.moves !== undefined && partitions.tableVersion > before + 2
  })
  await arena.node(id).kill()
  await arena.node(id).start()
  // A node that is being drained never becomes ready.
  if (arena.members.includes(id)) await arena.node(id).ready()
}

function cluster(arena: Arena, through: string, ...args: readonly string[]) {
  const token = (arena.cluster.credentials['Authorization'] ?? '').replace('Bearer ', '')
  return aether(['cluster', ...args, '--server', arena.node(through).origin, '--token', token])
}

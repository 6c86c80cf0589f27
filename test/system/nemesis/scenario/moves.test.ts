/** Partitions move between real nodes while builds deploy and resolve. */
import { expect, test } from 'vitest'
import { concurrently } from '../../../../src/base/concurrently.ts'
import { aether } from '../../../cli/fixture.ts'
import { including } from '../../../cluster/status-summary.ts'
import { SEED } from '../../../support/fixture/seed.ts'
import { Random } from '../../sim/random.ts'
import { Arena, type ArenaOptions } from '../arena.ts'
import { hex } from '../build.ts'
import { RepositoryLoad } from '../repository-load.ts'
import { judgeRepository } from '../repository-verdict.ts'

const THREE = ['n1', 'n2', 'n3']

test(
  'three nodes grow to five and shrink to three and to one, while nodes are killed',
  { timeout: 900_000 },
  () =>
    underBuilds({ founders: THREE }, async (arena, expectAllFiles) => {
      await join(arena, 'n4', 'n5')
      await killDuringMoves(arena, 'n4')
      await killDuringMoves(arena, 'n1')
      const grown = await arena.settle('n2')
      for (const { replicas } of grown.members) expect(replicas).toBeGreaterThan(450)
      await expectAllFiles()

      const toThree = Promise.all([arena.drain('n1', 'n3'), arena.drain('n2', 'n3')])
      await killDuringMoves(arena, 'n5')
      await toThree
      expect(arena.members).toEqual(['n3', 'n4', 'n5'])
      await expectAllFiles()

      const toOne = Promise.all([arena.drain('n3', 'n5'), arena.drain('n4', 'n5')])
      await killDuringMoves(arena, 'n3')
      await toOne
      await arena.node('n5').kill()
      await arena.start()
      expect((await arena.settle('n5')).members).toMatchObject([{ id: 'n5', replicas: 1_024 }])
    }),
)

test('a new node takes over from a drained one, and the files survive the loss of another', () =>
  underBuilds({ founders: THREE }, async (arena) => {
    await join(arena, 'n4')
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
    arena.members = ['n2', 'n3', 'n4']
    const drained = await cluster(arena, 'n1', 'drain', 'n1')
    expect(drained.exitCode, drained.stderr).toBe(0)
    expect((await ended).code).toBe(0)
    await arena.settle('n2')

    await arena.node('n2').kill()
    await arena.remove('n2', 'n4')
    const refused = await cluster(arena, 'n4', 'remove', 'n3')
    expect(refused.exitCode).toBe(1)
    expect(refused.stderr).toContain('aether cluster drain n3')
  }))

test('the copies of a node that stays down are rebuilt, and it gets its share again when it returns', () =>
  underBuilds({ founders: [...THREE, 'n4'], replaceAfter: '3s' }, async (arena) => {
    await arena.node('n4').kill()
    await arena.until('n1', ({ members }) => members[3]?.isAbsent === true)
    const rebuilt = await arena.settle('n1')
    expect(rebuilt.members.map(({ replicas }) => replicas)).toEqual([1_024, 1_024, 1_024, 0])
    await arena.start()
    await arena.until('n1', ({ members }) => (members[3]?.replicas ?? 0) > 0)
    expect((await arena.settle('n1')).members[3].replicas).toBeGreaterThan(600)
  }))

test('with five copies the files survive the loss of two nodes at once', () =>
  underBuilds({ founders: [...THREE, 'n4', 'n5'] }, async (arena) => {
    await arena.until('n1', ({ partitions }) => partitions?.awaitsUpgrade === undefined)
    expect((await cluster(arena, 'n1', 'replicas', '5')).exitCode).toBe(0)
    const { members } = await arena.settle('n1')
    expect(members.map(({ replicas }) => replicas)).toEqual(Array(5).fill(1_024))
    await Promise.all(['n1', 'n2'].map((id) => arena.node(id).kill()))
    for (const id of ['n1', 'n2']) await arena.remove(id, 'n5')
  }))

test('two nodes that are lost at once are removed only by force, and the rest goes on', async () => {
  const arena = await Arena.open({ seed: SEED, founders: [...THREE, 'n4', 'n5'] })
  try {
    await arena.start()
    await arena.until('n3', ({ partitions }) => partitions?.awaitsUpgrade === undefined)
    await Promise.all(['n1', 'n2'].map((id) => arena.node(id).kill()))
    // A node is ready once it reaches a majority, so n3 may not have connected to n4 and n5 yet.
    await arena.until('n3', ({ members }) =>
      members.every((it) => (['n1', 'n2'].includes(it.id) ? isDown(it) : it.isConnected)),
    )
    const refused = await cluster(arena, 'n3', 'remove', 'n1', '--json')
    expect(JSON.parse(refused.stdout).error.cause).toBe('would-lose-data')
    for (const id of ['n1', 'n2']) {
      expect((await cluster(arena, 'n3', 'remove', id, '--force')).exitCode).toBe(0)
    }
    expect((await arena.status('n3')).partitions.stranded).toBeGreaterThan(0)
    expect((await cluster(arena, 'n3', 'status')).stdout).toContain('aether cluster accept-loss')
    expect((await cluster(arena, 'n3', 'accept-loss')).exitCode).toBe(0)
    const { members } = await arena.settle('n3')
    expect(members.map(({ replicas }) => replicas)).toEqual([1_024, 1_024, 1_024])
  } finally {
    await arena.close()
  }
})

const isDown = ({ state }) => state === 'down'

/** Runs `scenario` under builds. At the end every member has to serve every acknowledged file. */
async function underBuilds(
  options: Omit<ArenaOptions, 'seed'>,
  scenario: (arena: Arena, expectAllFiles: () => Promise<void>) => Promise<void>,
): Promise<void> {
  const arena = await Arena.open({ ...options, seed: SEED })
  const load = new RepositoryLoad({
    random: new Random(SEED),
    builders: 4,
    readers: 2,
    thinkMs: 1_000,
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

async function join(arena: Arena, ...ids: readonly string[]): Promise<void> {
  for (const id of ids) (await arena.cluster.prepareJoiner(id)).launch()
  for (const id of ids) await arena.admit(id, 'n1')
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

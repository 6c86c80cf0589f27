/** Nodes of the released version become nodes of this one, one after the other, and the cluster goes on meanwhile. */
import { renameSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import manifest from '../../../../package.json' with { type: 'json' }
import { LEVEL } from '../../../../src/cluster/feature.ts'
import { ALL_UPGRADED_MESSAGE } from '../../../../src/cluster/membership/member-changes.driver.ts'
import { aether } from '../../../cli/fixture.ts'
import { sendRequest } from '../../../support/fixture/cluster.ts'
import {
  findRelease,
  PREVIOUS_RELEASE,
  unpackReleasedProgram,
} from '../../../support/fixture/released.ts'
import { rounds } from '../../../support/fixture/seed.ts'
import { temporaryDirectory } from '../../../support/fixture/server.ts'
import { Random } from '../../sim/random.ts'
import type { Arena } from '../arena.ts'
import { RepositoryLoad } from '../repository-load.ts'
import { judgeRepository } from '../repository-verdict.ts'
import { type Trial, trial } from './trial.ts'

const NODES = ['n1', 'n2', 'n3']
const THIS_VERSION = join(import.meta.dirname, '../../../..')

/** Counts the log lines that announce new features. */
function countUpgrades({ cluster }: Arena): number {
  const logs = NODES.map((id) => cluster.node(id).logTail(Number.POSITIVE_INFINITY))
  return logs.join('').split(ALL_UPGRADED_MESSAGE).length - 1
}

function runningVersions({ cluster }: Arena) {
  const logs = NODES.map((id) => cluster.node(id).logTail(Number.POSITIVE_INFINITY))
  return logs.map((log) => log.match(/(?<="version":")[^"]+(?=.*"msg":"ready")/g)?.at(-1))
}

/** One without slices, at a node of this version. */
const applyBlueprint = ({ cluster }: Arena) =>
  sendRequest(`${cluster.node('n3').origin}/api/v1/blueprints`, {
    method: 'POST',
    headers: cluster.credentials,
    body: 'name = "shop"',
  })

/** Each of the eight restarts takes half a minute beside other clusters on two cores. */
const timeout = 10 * 60_000

test(
  `an upgrade from ${PREVIOUS_RELEASE} may stop half-way and go back, and loses nothing`,
  { tags: ['ci'], timeout },
  () => upgradeFrom(PREVIOUS_RELEASE),
)

async function upgradeFrom(release: string) {
  const directory = temporaryDirectory()
  const released = unpackReleasedProgram(release, directory)
  /** Where the version of a node is installed, as a link that leads to another one after an upgrade. */
  const install = (id: string, version: string) => {
    symlinkSync(version, join(directory, 'next'))
    renameSync(join(directory, 'next'), join(directory, id))
  }
  for (const id of NODES) install(id, released)

  const scenario = async ({ arena, commits }: Trial) => {
    const load = new RepositoryLoad({
      random: new Random(1),
      builders: 4,
      readers: 2,
      thinkMs: rounds(1_500, 100),
      nodes: () => arena.nodes(),
      credentials: () => arena.cluster.credentials,
    })
    const restart = async (id: string, how: 'stop' | 'kill') => {
      await arena.node(id)[how]()
      await commits(50)
      await arena.start([id])
      await commits(50)
    }
    void load.start()
    await commits(50)
    install('n1', THIS_VERSION)
    await restart('n1', 'stop')
    const upgradesBefore = countUpgrades(arena)
    install('n2', THIS_VERSION)
    await restart('n2', 'kill')
    await restart('n1', 'kill')
    install('n1', released)
    await restart('n1', 'stop')
    install('n3', THIS_VERSION)
    await restart('n3', 'stop')
    // All have run this version by now, but not all do.
    expect(countUpgrades(arena)).toBe(upgradesBefore)
    // What a node does not know it drops as that.
    expect(await arena.metric('aether_cluster_frames_dropped_total{reason="malformed"}')).toBe(0)
    expect(await applyBlueprint(arena)).toMatchObject({ status: 422 })
    install('n1', THIS_VERSION)
    const { Authorization = '' } = arena.cluster.credentials
    const access = ['--server', arena.node('n1').origin, '--token', Authorization.slice(7)]
    expect(await aether(['cluster', 'rolling-restart', ...access])).toMatchObject({ exitCode: 0 })
    await expect.poll(() => runningVersions(arena)).toEqual(NODES.map(() => manifest.version))
    const hasNewFeatures = LEVEL > findRelease(release).level
    await expect.poll(() => countUpgrades(arena) > upgradesBefore).toBe(hasNewFeatures)
    await expect.poll(() => applyBlueprint(arena)).toMatchObject({ status: 422 })
    await commits(50)
    await load.stop()
    load.close()
    expect([...load.faults, ...load.givenUp]).toEqual([])
    const { faults, files } = await judgeRepository(load.ledger, load.client, arena.nodes())
    expect(faults).toEqual([])
    expect(files).toBeGreaterThan(100)
  }
  const launcher = (id: string) => join(directory, id, 'bin/aether.mjs')
  await trial(NODES, scenario, { launcher })
}

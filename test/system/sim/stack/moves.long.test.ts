/**
 * Partitions move between nodes while clients write, in virtual time.
 * @module-tag full-size
 */
import { expect, test } from 'vitest'
import { SEED } from '../../../support/fixture/seed.ts'
import { Random } from '../random.ts'
import { World } from '../world.ts'
import { Inspector } from './inspector.ts'
import type { Machine } from './machine.ts'
import { drain, join, remove } from './operator.ts'
import { runVirtually, sleep } from './runtime.ts'
import { Site } from './site.ts'
import { Workload } from './workload.ts'

/** A cluster, and the steps that the scenarios share. */
class Scene {
  readonly random = new Random(SEED)
  readonly site: Site
  readonly workload: Workload
  readonly inspector: Inspector

  constructor(founders: number) {
    this.site = new Site(new World(this.random), founders)
    this.workload = new Workload(this.site)
    this.inspector = new Inspector(this.site, this.workload.acknowledged)
  }

  /** Afterwards every node has to read everything that was acknowledged. */
  play(scenario: () => Promise<void>): Promise<void> {
    const { site, workload, inspector, random } = this
    const main = async () => {
      for (const machine of site.machines) machine.start()
      await site.untilFullStrength()
      await workload.write(10, random)
      await this.settle()
      await scenario()
      await workload.readEverywhere()
      expect(workload.acknowledged.length).toBeGreaterThan(20)
    }
    return runVirtually(site.world, site.network, () => Promise.race([main(), inspector.watch()]))
  }

  async whileWriting(...changes: Promise<unknown>[]): Promise<void> {
    await Promise.all([...changes, this.workload.write(8, this.random)])
  }

  /** Waits for full strength, at which every replica has every item. */
  async settle(): Promise<void> {
    await this.site.untilFullStrength()
    await sleep(3_000)
    await this.site.untilFullStrength()
    await this.inspector.checkCopies()
  }

  status() {
    return this.site.statusAt(this.site.machines[0])
  }

  shares(): number[] {
    return this.status().members.map(({ replicas }) => replicas)
  }

  until(isSo: () => boolean): Promise<void> {
    return this.site.until('progress', () => (isSo() ? undefined : `not yet: ${isSo}`))
  }

  /** Kills each node when some partitions are between their old and new replicas, and restarts it. */
  async killDuringMoves(...victims: Machine[]): Promise<void> {
    const { site } = this
    for (const victim of victims) {
      const { version } = site.table
      const isMoving = () => site.statusAt(victim)?.partitions?.moves !== undefined
      await this.until(() => isMoving() && site.table.version > version + 2)
      victim.kill()
      await sleep(500)
      victim.start()
    }
  }
}

test('three nodes grow to five and shrink to three and to one, while nodes are killed', () => {
  const scene = new Scene(3)
  const { site, random } = scene
  const [n1, n2, n3] = site.machines
  const [n4, n5] = ['n4', 'n5'].map((id) => site.newMachine(id, random))
  const drainAll = (...leaving) => leaving.map((machine) => drain(site, machine, random))
  return scene.play(async () => {
    for (const joiner of [n4, n5]) await join(site, joiner, random)
    await scene.whileWriting(scene.killDuringMoves(n4, n1))
    await scene.settle()
    for (const share of scene.shares()) expect(share).toBeGreaterThan(450)
    await scene.workload.readEverywhere()

    await scene.whileWriting(...drainAll(n1, n2), scene.killDuringMoves(n5))
    await scene.settle()
    expect(scene.shares()).toEqual([1_024, 1_024, 1_024])
    await scene.workload.readEverywhere()

    await scene.whileWriting(...drainAll(n3, n4), scene.killDuringMoves(n3))
    n5.kill()
    n5.start()
    await scene.settle()
    expect(scene.status().members).toMatchObject([{ id: 'n5', replicas: 1_024 }])
  })
})

test('the copies of a node that stays down are rebuilt, and it gets its share again when it returns', () => {
  const scene = new Scene(4)
  const { machines } = scene.site
  for (const machine of machines) machine.replaceAfterMs = 3_000
  return scene.play(async () => {
    machines[3].kill()
    await scene.whileWriting(scene.until(() => scene.shares()[3] === 0))
    expect(scene.status().members[3].isAbsent).toBe(true)
    expect(scene.shares()).toEqual([1_024, 1_024, 1_024, 0])
    await scene.until(() => scene.status().partitions.underReplicated === 0)
    machines[3].start()
    await scene.whileWriting(scene.until(() => scene.shares()[3] > 0))
    await scene.settle()
    expect(scene.shares()[3]).toBeGreaterThan(600)
  })
})

test('with five copies everything survives the loss of two nodes at once', () => {
  const scene = new Scene(5)
  const { site, random } = scene
  const [n1, n2] = site.machines
  return scene.play(async () => {
    expect(await n1.call(({ members }) => members.data.setReplicas(5))).toBeUndefined()
    await scene.whileWriting()
    await scene.settle()
    expect(scene.shares()).toEqual(Array(5).fill(1_024))
    for (const lost of [n1, n2]) lost.kill()
    await scene.whileWriting(remove(site, n1, random).then(() => remove(site, n2, random)))
  })
})

test('the partitions of two nodes that were removed by force are rebuilt when the loss is accepted', () => {
  const scene = new Scene(5)
  const { site } = scene
  const [n1, n2, n3] = site.machines
  return scene.play(async () => {
    for (const lost of [n1, n2]) lost.kill()
    site.machines = site.machines.slice(2)
    await sleep(5_000)
    for (const { id } of [n1, n2]) {
      expect(await n3.call(({ members }) => members.remove(id, true))).toMatchObject({ ok: true })
    }
    expect(scene.status().partitions.stranded).toBeGreaterThan(0)
    expect(await n3.call(({ members }) => members.data.acceptLoss())).toBeUndefined()
    await scene.settle()
    expect(scene.shares()).toEqual([1_024, 1_024, 1_024])
  })
})

test('all five disks are replaced one after the other, with no read in between', () => {
  const scene = new Scene(5)
  const { site, random } = scene
  return scene.play(async () => {
    for (const lost of site.machines) {
      const replace = async () => {
        await remove(site, lost, random)
        await join(site, site.newMachine(lost.id, random, lost.address), random)
      }
      await scene.whileWriting(replace())
      await scene.settle()
    }
  })
})

import { hash } from 'node:crypto'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { rounds, SEED } from '../../support/fixture/seed.ts'
import { DAY_MINUTES, large } from '../lifecycle-fixture.ts'
import { openNodes } from './fixture.ts'
import { chainOf, pathOf } from './release.ts'

const RELEASE = chainOf('com.acme', '1.0', 3)
const WHOLE = { served: 'all', listed: 'all' }
const ABSENT = { served: 'none', listed: 'none' }
const LEFTOVER = /reserved:|prepared:|> publication:|> modules:/

/** Each prepares a release, and gives what publishes it on a node. */
const WAYS = {
  async 'a stage'(node, projects) {
    const id = await node.stage(projects)
    return (on) => on.publish(id)
  },
  async 'a promotion'(node, projects) {
    await node.deploy('candidates', projects)
    return (on) => on.promote(Object.keys(projects)[0])
  },
}

test.each(Object.keys(WAYS))(
  '%s ends whole or absent if its node dies at any write',
  async (way) => {
    const { startNode, keys } = await openNodes()
    const survivor = startNode()
    const seen = new Set()
    for (let writes = 0; ; writes++) {
      const projects = chainOf(`com.acme.p${writes}`, '1.0', 2)
      const publish = await WAYS[way](survivor, projects)
      const victim = startNode()
      const outcome = await victim.dieAfter(writes, () => publish(victim))
      if (outcome !== 'died') break
      const { served, listed, modules } = await survivor.visible(projects)
      if (listed !== 'none') expect(served, `${writes} writes`).toBe('all')
      // Each module needs the list of the one before it.
      expect(modules).toEqual(modules.toSorted((a, b) => b - a))
      await survivor.recover()
      const after = await survivor.visible(projects)
      expect(after, `${writes} writes`).toMatchObject(after.served === 'none' ? ABSENT : WHOLE)
      if (served !== 'none') expect(after).toMatchObject(WHOLE)
      seen.add(`${served} ${listed} -> ${after.served}`)
      expect(await publish(survivor)).toMatchObject({ ok: true })
      expect(await survivor.visible(projects)).toMatchObject(WHOLE)
    }
    expect([...seen]).toEqual([
      'none none -> none',
      'none none -> all',
      'some none -> all',
      'all none -> all',
      'all some -> all',
      'all all -> all',
    ])
    await survivor.recover()
    expect((await keys()).filter((key) => LEFTOVER.test(key))).toEqual([])
  },
)

test.each(Object.keys(WAYS))('a backup during %s restores to whole or absent', async (way) => {
  const { startNode, world } = await openNodes()
  world.isBackupRunning = true
  const node = startNode()
  const publish = await WAYS[way](node, RELEASE)
  const begun = world.writes.length
  await publish(node)
  await node.recover()
  const { writes } = world
  const seen = new Set()
  // When the backup reads each partition key of the files; it reads the other spaces after these.
  const moment = fc.oneof(
    fc.integer({ min: begun, max: writes.length }),
    fc.constant(writes.length),
  )
  const schedules = await fc.sample(fc.array(moment, { minLength: 4, maxLength: 4 }), {
    seed: SEED,
    numRuns: rounds(12, 30),
  })
  for (const moments of [[0, 0, 0, 0], [0, Infinity, Infinity, Infinity], ...schedules]) {
    const momentOf = ({ name, partitionKey }) => {
      const at = ['parent', 'm0', 'm1', 'm2'].findIndex((it) => partitionKey.endsWith(it))
      return name === 'artifacts' ? moments[at] : Math.max(...moments)
    }
    const restored = await openNodes({ restoreState: 'backup-1 finished' })
    await restored.replay(writes.filter((write, at) => at < momentOf(write)))
    const newNode = restored.startNode()
    await newNode.recover()
    const after = await newNode.visible(RELEASE)
    expect(after, `read at ${moments}`).toMatchObject(after.served === 'none' ? ABSENT : WHOLE)
    expect((await restored.keys()).filter((key) => LEFTOVER.test(key))).toEqual([])
    seen.add(after.served)
  }
  expect(seen).toContain('none')
})

test('of stages with the same version exactly one wins, also with the same bytes', async () => {
  const { startNode, keys } = await openNodes()
  for (const [round, isSame] of [false, true, false].entries()) {
    const projects = chainOf(`com.acme.r${round}`, '1.0', 40 - round * 15)
    const nodes = [startNode(), startNode(), startNode()]
    const ids = await Promise.all(
      nodes.map((node, at) => node.stage(projects, () => (isSame ? 'jar' : `jar ${at}`))),
    )
    const outcomes = await Promise.all(nodes.map((node, at) => node.publish(ids[at])))
    expect(outcomes.map((it) => it.error?.faults?.[0].kind ?? it.error ?? 'won').sort()).toEqual([
      'exists',
      'exists',
      'won',
    ])
    const winner = outcomes.findIndex(({ ok }) => ok)
    for (const name of Object.keys(projects).slice(1)) {
      const again = await nodes[0].put(pathOf(name, 'jar'), isSame ? 'jar' : `jar ${winner}`)
      expect(again.value).toMatchObject({ outcome: 'unchanged' })
    }
  }
  expect((await keys()).filter((key) => LEFTOVER.test(key))).toEqual([])
})

test('two requests to publish one stage both succeed, and each version is audited once', async () => {
  const { startNode, events } = await openNodes()
  const nodes = [startNode(), startNode()]
  const id = await nodes[0].stage(RELEASE)
  expect(events).toEqual([])
  const both = await Promise.all(nodes.map((node) => node.publish(id)))
  expect(both.map(({ value }) => value?.state)).toEqual(['published', 'published'])
  expect(events.map(({ action, artifact }) => `${action} ${artifact.artifactId}`)).toEqual(
    ['parent', 'm0', 'm1', 'm2'].map((name) => `publish ${name}`),
  )
})

test('a plain deploy waits for a reserved version, and gets it if the publication is aborted', async () => {
  const { startNode } = await openNodes()
  const [victim, other] = [startNode(), startNode()]
  const id = await victim.stage(RELEASE)
  await victim.dieAfter(5, () => victim.publish(id))
  const jar = pathOf('com.acme:m1:1.0', 'jar')
  expect((await other.put(jar, 'plain')).error).toMatchObject({
    kind: 'unavailable',
    summary: `this release is being published from 'stage ${id}'`,
  })
  expect(await other.put(pathOf('com.acme:m1:1.1', 'jar'), 'plain')).toMatchObject({ ok: true })
  await other.recover()
  expect(await other.put(jar, 'plain')).toMatchObject({ ok: true })
  expect((await other.publish(id)).error.faults).toMatchObject([{ kind: 'exists' }])
})

test('a version with more files than one write takes is published whole', async () => {
  const node = (await openNodes()).startNode()
  const id = await node.stage(RELEASE)
  const paths = Array.from({ length: 70 }, (_, at) => `com/acme/m0/1.0/m0-1.0-c${at}.jar`)
  for (const path of [...paths, 'NOTICE.txt']) await node.putInStage(id, path, path)
  expect((await node.publish(id)).value).toMatchObject({ files: 78 })
  for (const path of [...paths, 'NOTICE.txt'])
    expect((await node.put(path, path)).value.outcome).toMatch(/unchanged|replaced/)
})

test('stages count against the quota once, and leave nothing behind', async () => {
  const { startNode, world, keys, blobs } = await openNodes()
  const node = startNode()
  const hasBlob = async (letter) => (await blobs.stat(hash('sha256', large(letter)))).ok
  const expectUsed = async (bytes) =>
    expect([await node.usedBytes(), await node.countedBytes()]).toEqual([bytes, bytes])
  await expectUsed(0)
  const ids = []
  for (const letter of 'abc') ids.push(await node.stage(RELEASE, () => large(letter)))
  const [published, dropped, forgotten] = ids
  await node.putInStage(dropped, 'com/acme/m0/1.0/m0-1.0-early.jar.sha1', hash('sha1', ''))
  const { bytes } = await node.show(published)
  await expectUsed(3 * bytes)
  await node.publish(published)
  await node.drop(dropped)
  await expectUsed(2 * bytes)

  world.nowMs += 14 * DAY_MINUTES * 60_000
  await node.recover()
  expect(await node.show(forgotten)).toMatchObject({
    state: 'dropped',
    outcome: 'it was not published within 14 days',
  })
  await expectUsed(bytes)
  expect(await Promise.all([...'abc'].map(hasBlob))).toEqual([true, false, false])
  world.nowMs += DAY_MINUTES * 60_000
  await node.recover()
  expect((await keys()).filter((key) => key.includes('stage'))).toEqual([])
})

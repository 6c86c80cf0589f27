import { Readable } from 'node:stream'
import { afterEach, expect, test } from 'vitest'
import { text, utf8 } from '../../../src/base/bytes.ts'
import { parseLayout } from '../../../src/maven/model/layout.ts'
import { LocationBackfill } from '../../../src/maven/read/location-backfill.ts'
import { deployerNamed, openRepository } from '../fixture.ts'
import { pace } from '../idle-pace.ts'

const JAR = 'com/acme/app/1.0/app-1.0.jar'
const HOSTED = { type: 'hosted', versions: 'any', adminOnly: false }
const NAMES = ['first', 'second', 'third']

let opened: Awaited<ReturnType<typeof openRepository>>

afterEach(() => opened.close())

/** A node with the group `public` of three hosted members, as the test lets its generation change. */
async function openGroup() {
  opened = await openRepository('any')
  const state = { generation: 'one' as string | undefined, announced: [], isAcknowledged: true }
  const node = opened.startCore({
    hosting: { generation: () => state.generation },
    cluster: {
      announceLocations: async (locations) => {
        state.announced.push(locations)
        await expect.poll(() => state.isAcknowledged).toBe(true)
      },
    },
    configuration: {
      repositories: {
        ...Object.fromEntries(NAMES.map((name) => [name, HOSTED])),
        public: { type: 'group', members: NAMES },
      },
    },
  })
  const find = (name) => node.repositories.find(name).value
  return {
    node,
    state,
    /** Its version is complete, as it is seven hours later. */
    async deploy(name: string, path = JAR, body = `from ${name}`) {
      const request = { repository: find(name), path, actor: deployerNamed('someone') }
      const upload = await node.deployer.begin(request)
      expect((await upload.value.receive(Readable.from([utf8(body)]))).ok).toBe(true)
      opened.pass(8 * 60)
    },
    backfill: () => new LocationBackfill({ ...node, pace }).run(new AbortController().signal),
    /** The member whose file is served without asking another node. */
    atHand: async (path = JAR) =>
      (await node.reader.cachedFile(find('public'), parseLayout(path)))?.repository,
    async read(path = JAR) {
      const found = await node.reader.file(find('public'), parseLayout(path))
      if (!found.ok) return found.error.kind
      return text((await node.reader.source(found.value)).value.bytes)
    },
    /** Deletes the artifact's entry, as if an older version had stored its files. */
    forget: () =>
      node.store.write(node.map.space('locations'), 'com/acme/app', [
        { kind: 'delete', sortKey: 'repositories' },
      ]),
  }
}

test.each(NAMES)('a complete release of the %s member is at hand', async (name) => {
  const { deploy, backfill, atHand, state } = await openGroup()
  await backfill()
  await deploy(name)
  expect(await atHand()).toBe(name)
  expect(state.announced).toEqual([])
})

test('an earlier member that gets the same path wins from then on', async () => {
  const { deploy, backfill, atHand, read } = await openGroup()
  await backfill()
  await deploy('third')
  await deploy('second', JAR, 'from third')
  expect(await atHand()).toBe('second')
  expect(await read()).toBe('from third')
})

test('a later member serves the versions that an earlier one with the artifact lacks', async () => {
  const { deploy, backfill, atHand, read } = await openGroup()
  await backfill()
  await deploy('third')
  await deploy('first', 'com/acme/app/2.0/app-2.0.jar')
  expect(await atHand()).toBeUndefined()
  expect(await read()).toBe('from third')
})

test('builds of a SNAPSHOT in an earlier member leave a release at hand', async () => {
  const { deploy, backfill, atHand } = await openGroup()
  await deploy('first', 'com/acme/app/2.0-SNAPSHOT/app-2.0-20240102.030405-1.jar')
  await deploy('third')
  await backfill()
  expect(await atHand()).toBe('third')
})

test('a second repository gets no release of an artifact before all nodes are told', async () => {
  const { deploy, backfill, atHand, read, state } = await openGroup()
  await backfill()
  await deploy('third')
  state.isAcknowledged = false
  const deployed = deploy('first', JAR, 'from third')
  await expect
    .poll(() => state.announced)
    .toEqual([{ artifactDirectory: 'com/acme/app', repositories: ['third', 'first'] }])
  expect(await read()).toBe('from third')
  expect(await atHand()).not.toBe('first')
  state.isAcknowledged = true
  await deployed
  expect(await atHand()).toBe('first')
})

test('a node whose replica lags goes by what it was told', async () => {
  const { node, deploy, backfill, atHand } = await openGroup()
  await backfill()
  await deploy('third')
  node.locations.learn({ artifactDirectory: 'com/acme/app', repositories: ['third', 'first'] })
  expect(await atHand()).toBeUndefined()
})

test('files from before the index win until and after they are added to it', async () => {
  const { deploy, backfill, forget, atHand, read, state } = await openGroup()
  await backfill()
  state.generation = undefined
  await deploy('second')
  await forget()
  await deploy('third')
  await backfill()
  expect([await atHand(), await read()]).toEqual([undefined, 'from second'])
  state.generation = 'two'
  expect([await atHand(), await read()]).toEqual([undefined, 'from second'])
  await backfill()
  expect([await atHand(), await read()]).toEqual(['second', 'from second'])
})

test('a file that the index has lost is still found', async () => {
  const { deploy, backfill, forget, read } = await openGroup()
  await backfill()
  await deploy('second')
  await forget()
  expect(await read()).toBe('from second')
  expect(await read('com/acme/app/9/app-9.jar')).toBe('not-found')
})

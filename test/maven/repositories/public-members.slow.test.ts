import { randomUUID } from 'node:crypto'
import * as fc from 'fast-check'
import { expect, onTestFinished, test } from 'vitest'
import { ok } from '../../../src/base/result.ts'
import {
  BUILT_IN,
  proxySettings,
  Repositories,
} from '../../../src/maven/repositories/repository.ts'
import { RepositoryRegistry } from '../../../src/maven/repositories/repository-registry.ts'
import { planControl } from '../../../src/node/backup/control-keys.ts'
import { hostReplicated } from '../../cluster/control/replicated-host.ts'
import { rounds, SEED } from '../../support/fixture/seed.ts'

const HOSTED = { type: 'hosted', versions: 'any' }
const PROXY = { url: 'https://upstream.example' }
const DECLARED = {
  p0: proxySettings(PROXY),
  public: { type: 'group', members: ['releases', 'p0'] },
}

const isProxy = (name) => name.startsWith('p')

/** A control state, with nodes of this release and the reads and writes of 0.4.0. */
function newCluster() {
  const host = hostReplicated(1)
  onTestFinished(() => host.close())
  const control = host.tenant
  const write = (operations) => control.write(operations, { requestId: randomUUID() })
  const records = async () => (await control.list('repository/')).value
  const entries = async () =>
    (await records()).map(({ key, value, revision }) => ({
      name: key.split('/')[1],
      since: revision,
      revision,
      ...JSON.parse(value),
    }))
  const put = (name, value) =>
    write([{ kind: 'put', key: `repository/${name}`, value: JSON.stringify(value) }])
  const released = {
    add: (name, { joinsPublic, ...given }) =>
      put(name, { ...given, ...(joinsPublic === false && { since: 0 }) }),
    async change(name, changes) {
      const entry = (await entries()).find((it) => it.name === name)
      const { name: _, revision: __, ...given } = entry ?? BUILT_IN[name]
      await put(name, { ...given, ...changes })
    },
    remove: (name) => write([{ kind: 'delete', key: `repository/${name}` }]),
    async members(declared = {}) {
      const all = (await entries()).sort((a, b) => a.since - b.since)
      const { members, revision = 0 } =
        declared.public ?? all.find((it) => it.name === 'public') ?? BUILT_IN.public
      const known = [...Object.keys({ ...BUILT_IN, ...declared }), ...all.map((it) => it.name)]
      const later = all.filter((it) => it.since > revision && it.name !== 'public')
      return later
        .map((it) => it.name)
        .reduce(
          joined,
          members.filter((it) => known.includes(it)),
        )
    },
  }
  async function start(declared = {}, newRequestId = randomUUID) {
    const registry = new RepositoryRegistry({
      control,
      newRequestId,
      repositories: new Repositories({ ...BUILT_IN, ...declared }),
      checkLeftovers: async () => ok([]),
      sleep: async () => {},
      hooks: {
        apply: (_name, _settings, run) => run(),
        check: async () => [],
        warnings: () => [],
        proposedExclusive: async () => undefined,
        figures: async () => ({}),
      },
    })
    onTestFinished(() => registry.close())
    await registry.open()
    return registry
  }
  const storedList = async () => (await entries()).find((it) => it.name === 'public')?.members
  return { write, records, released, start, storedList }
}

function joined(members, name) {
  if (members.includes(name)) return members
  const at = isProxy(name) ? -1 : members.findIndex(isProxy)
  return members.toSpliced(at < 0 ? members.length : at, 0, name)
}

async function membersOn(node) {
  return (await node.list()).value.find(({ name }) => name === 'public').members
}

const NAMES = ['h1', 'h2', 'p1', 'p2', 'staging']

const Step = fc.record({
  action: fc.constantFrom('add', 'add', 'add', 'change', 'remove', 'list', 'restart'),
  isReleased: fc.boolean(),
  name: fc.constantFrom(...NAMES),
  joinsPublic: fc.boolean(),
  members: fc.shuffledSubarray(NAMES),
})

test.each([
  ['built in', {}],
  ['declared', DECLARED],
])(
  'a public that is %s has the same members on 0.4.0 and after a restore',
  async (_, declared) => {
    const check = async (steps, isOnlyReleased) => {
      const { released, start, records } = newCluster()
      const node = await start(declared)
      const added = new Set()
      let expected = await membersOn(node)
      for (const { action, isReleased, name, joinsPublic, members } of steps) {
        const by = isReleased || isOnlyReleased ? released : node
        if (action === 'add' && !added.has(name)) {
          added.add(name)
          await by.add(name, { ...(isProxy(name) ? PROXY : HOSTED), joinsPublic })
          if (by === released) expected = await released.members(declared)
          else if (joinsPublic) expected = joined(expected, name)
        } else if (action === 'remove' && added.delete(name)) {
          await by.remove(name)
          expected =
            by === released
              ? await released.members(declared)
              : expected.filter((it) => it !== name)
        } else if (action === 'list' && !declared.public) {
          expected = ['releases', ...members.filter((it) => added.has(it))]
          await by.change('public', { members: expected })
        } else if (action === 'change' && added.has(name))
          await by.change(name, { versions: 'any' })
        else if (action === 'restart' && by === node) await start(declared)
        expect(await membersOn(node)).toEqual(expected)
        expect(await released.members(declared)).toEqual(expected)
      }
      const target = newCluster()
      const restored = await target.start(declared)
      for (const operations of planControl(await records(), []).writes) {
        await target.write(operations)
        expect(expected).toEqual(expect.arrayContaining(await membersOn(restored)))
      }
      expect(await membersOn(restored)).toEqual(expected)
      expect(await membersOn(await target.start(declared))).toEqual(expected)
    }
    const steps = fc.array(Step, { maxLength: 20, size: 'max' })
    await fc.assert(fc.property(steps, fc.boolean(), check), {
      seed: SEED,
      numRuns: rounds(100, 300),
    })
  },
  60_000,
)

test('the first start stores the members that 0.4.0 inferred', async () => {
  const { released, start, storedList } = newCluster()
  await released.add('staging', HOSTED)
  await released.change('public', { members: ['releases'] })
  await released.add('p1', PROXY)
  await released.add('h1', HOSTED)
  await start()
  expect(await storedList()).toEqual(['releases', 'h1', 'p1'])
})

test('a list that 0.4.0 ignored for a declared public takes no member away', async () => {
  const { released, start } = newCluster()
  await released.add('h1', HOSTED)
  await released.change('public', { members: ['releases'] })
  expect(await membersOn(await start(DECLARED))).toEqual(['releases', 'h1', 'p0'])
})

test('declaring public does not bring back what was taken out of it', async () => {
  const { start } = newCluster()
  const node = await start()
  for (const name of ['staging', 'h1']) await node.add(name, HOSTED)
  await node.change('public', { members: ['snapshots', 'h1'] })
  expect(await membersOn(await start(DECLARED))).toEqual(['releases', 'h1', 'p0'])
})

test('repositories that are added at the same time all join', async () => {
  const { start, storedList } = newCluster()
  await Promise.all(NAMES.map(async (name) => (await start()).add(name, HOSTED)))
  expect(await storedList()).toEqual(expect.arrayContaining(NAMES))
})

test('a server whose only repository was removed is empty again', async () => {
  const { start, records } = newCluster()
  const node = await start()
  await node.add('p1', PROXY)
  await node.remove('p1')
  expect(await records()).toEqual([])
})

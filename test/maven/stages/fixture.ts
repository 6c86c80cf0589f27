/** Nodes in one process that share a map. One can die at any write, and all writes are recorded. */
import { onTestFinished } from 'vitest'
import { ok } from '../../../src/base/result.ts'
import { promotionMethod } from '../../../src/maven/lifecycle/promotion/promotion-admin.ts'
import { Completion } from '../../../src/maven/lifecycle/publication/completion.ts'
import { parseLayout } from '../../../src/maven/model/layout.ts'
import { stageRepository } from '../../../src/maven/repositories/stage-store.ts'
import { StageExpiry } from '../../../src/maven/stages/stage-expiry.ts'
import { Stages } from '../../../src/maven/stages/stages.ts'
import { DEPLOYER, deployerNamed, openRepository } from '../fixture.ts'
import { unwrap } from '../lifecycle-fixture.ts'
import { filesOf, uploadsOf } from './release.ts'

const { signal } = new AbortController()
const CALL = { principal: DEPLOYER, progress() {}, audit: async () => {}, signal }
const NEVER = new Promise(() => {})

export const QUOTA = 1_000_000_000

/** `r` is the destination, and `candidates` the source of promotions. */
export async function openNodes({ restoreState = undefined } = {}) {
  const opened = await openRepository('any', undefined, { quota: QUOTA })
  onTestFinished(() => opened.close())
  const candidates = { type: 'hosted', versions: 'any', adminOnly: false }
  const world = { nowMs: Date.UTC(2026, 0, 1), isBackupRunning: false, writes: [] }
  const hosting = {
    restoreState: async () => ok(restoreState),
    localRestoreState: () => restoreState,
    isBackupRunning: async () => world.isBackupRunning,
  }

  function startNode() {
    let writesLeft = Infinity
    const death = Promise.withResolvers()
    const write = async (name, partitionKey, operations, options) => {
      if (writesLeft-- <= 0) {
        death.resolve('died')
        return NEVER
      }
      const written = await opened.map.space(name).write(partitionKey, operations, options)
      if (written.ok) world.writes.push({ name, partitionKey, operations })
      return written
    }
    const space = (name) => {
      const real = opened.map.space(name)
      const reads = ['get', 'peek', 'scan', 'version'].map((it) => [it, real[it].bind(real)])
      return { ...Object.fromEntries(reads), write: (...args) => write(name, ...args) }
    }
    const core = opened.startCore({
      map: { space },
      hosting,
      clock: { nowMs: () => world.nowMs },
    })
    core.repositories.use([{ name: 'candidates', settings: candidates }])
    const stages = new Stages({ ...core, onEnded() {} })
    const named = (name) => unwrap(core.repositories.find(name))

    async function put(repository, path, body) {
      const bytes = Buffer.from(body)
      const request = { repository, path, sizeBytes: bytes.length, actor: deployerNamed('ci') }
      const upload = await core.deployer.begin(request)
      return upload.ok ? upload.value.receive(ReadableStream.from([bytes])) : upload
    }

    async function deploy(repository, projects, jarOf?) {
      for (const [path, body] of uploadsOf(projects, jarOf))
        unwrap(await put(repository, path, body))
    }

    return {
      ...core,
      put: (path, body) => put(named('r'), path, body),
      putInStage: (id, path, body) => put(stageRepository(id, named('r')), path, body),
      deploy: (name, projects, jarOf?) => deploy(named(name), projects, jarOf),
      async stage(projects, jarOf?) {
        const { id } = unwrap(await stages.open('r', { with: [] }, CALL))
        await deploy(stageRepository(id, named('r')), projects, jarOf)
        return id
      },
      show: async (id) => unwrap(await stages.show(id, {}, CALL)),
      publish: (id) => stages.publish(id, {}, CALL),
      drop: (id) => stages.drop(id, CALL),
      promote: (artifact) =>
        promotionMethod(
          () => core,
          async () => [],
        ).invoke({ artifact, modules: true, from: 'candidates', to: 'r' }, CALL),
      /** Resolves with `died`, unless the work needs no more than `writes` writes. */
      dieAfter(writes, work) {
        writesLeft = writes
        return Promise.race([death.promise, work()])
      },
      /** Both jobs, a minute later. */
      async recover() {
        world.nowMs += 60_000
        unwrap(await new Completion(core).recover(signal))
        unwrap(await new StageExpiry(core).run(signal))
      },
      usedBytes: async () => unwrap(await core.quotas.usedBytes(named('r'))),
      countedBytes: async () => unwrap(await core.quotas.recount(named('r'))).bytes,
      /** How much of a release `r` serves and lists: `none`, `some` or `all`. */
      async visible(projects) {
        const files = filesOf(projects).map(
          async ([path]) => (await core.reader.file(named('r'), parseLayout(path))).ok,
        )
        const lists = Object.keys(projects).map(async (name) => {
          const [groupId, artifactId, version] = name.split(':')
          const listed = await core.reader.versions(named('r'), { groupId, artifactId }, 'stored')
          return unwrap(listed).includes(version)
        })
        const [served, listed] = [await Promise.all(files), await Promise.all(lists)]
        return { served: shareOf(served), listed: shareOf(listed), modules: listed }
      },
    }
  }

  /** The entries of all partition keys that were written, as `partition key > sort key`. */
  async function keys() {
    const places = new Map(world.writes.map((it) => [`${it.name} ${it.partitionKey}`, it]))
    const pages = [...places.values()].map(async ({ name, partitionKey }) => {
      const { entries } = unwrap(await opened.map.space(name).scan(partitionKey, ''))
      return entries.map(({ sortKey }) => `${partitionKey} > ${sortKey}`)
    })
    return (await Promise.all(pages)).flat()
  }

  /** As a restore: without conditions. */
  async function replay(writes) {
    for (const { name, partitionKey, operations } of writes) {
      const changes = operations
        .filter(({ kind }) => kind !== 'check')
        .map(({ condition: _, ...operation }) => operation)
      if (changes.length > 0)
        unwrap(await opened.store.write(opened.map.space(name), partitionKey, changes))
      world.writes.push({ name, partitionKey })
    }
  }

  return { world, startNode, keys, replay, events: opened.events, blobs: opened.blobs }
}

function shareOf(found) {
  if (found.every(Boolean)) return 'all'
  return found.some(Boolean) ? 'some' : 'none'
}

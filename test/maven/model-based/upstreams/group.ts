/** The real repository with a group of all stand-ins, in virtual time. */
import { buffer } from 'node:stream/consumers'
import { setImmediate as turn } from 'node:timers/promises'
import { onTestFinished } from 'vitest'
import { parseLayout } from '../../../../src/maven/model/layout.ts'
import { proxySettings } from '../../../../src/maven/repositories/repository.ts'
import { readPieces } from '../../../../src/maven/store/content.ts'
import { createPrincipal } from '../../../../src/slice/index.ts'
import { VirtualClock } from '../../../support/twin/clock.ts'
import { openRepository } from '../../fixture.ts'
import { LATENCY_MS, Network, urlOf } from './network.ts'
import { filePath, listPath, SERVERS } from './stand-ins.ts'

export const TODAY_MS = Date.UTC(2024, 0, 2)
export const DENIED_GROUP = 'org.denied'
export const PRIVATE_GROUP = 'com.secret'

const READER = createPrincipal({
  name: 'ci',
  isAnonymous: false,
  permissions: [{ action: 'read' }],
})

const SETTINGS = {
  central: { deny: [DENIED_GROUP], minAge: '7d' },
  snapshots: { versions: 'snapshot' },
  vendor: { versions: 'any' },
}

/** Storage takes turns of the event loop, and should take little virtual time. */
const TURNS_PER_TICK = 8

export async function openGroup(members = SERVERS, changes = {}, hosting = {}) {
  const platform = await openRepository('release')
  onTestFinished(() => platform.close())
  const clock = new VirtualClock()
  const network = new Network(clock)
  const start = (settings) => {
    const proxies = SERVERS.map((name) => [
      name,
      proxySettings({ url: urlOf(name), ...SETTINGS[name], ...settings[name] }),
    ])
    const repositories = {
      r: platform.repository,
      ...Object.fromEntries(proxies),
      public: { type: 'group', members },
    }
    return platform.startCore({
      remotes: network,
      hosting,
      clock: { nowMs: () => TODAY_MS + clock.nowMs() },
      runtime: { sleep: (ms) => clock.sleep(ms) },
      configuration: { repositories, privateGroups: [PRIVATE_GROUP] },
    })
  }
  let core = start(changes)

  return {
    platform,
    clock,
    network,
    standIns: network.standIns,
    core: () => core,
    restart(settings) {
      core = start(settings)
    },

    /** Lets virtual time pass until the work has ended. */
    async run(work) {
      let hasEnded = false
      void Promise.allSettled([work]).then(() => {
        hasEnded = true
      })
      while (!hasEnded) {
        for (let count = 0; count < TURNS_PER_TICK; count++) await turn()
        await clock.advance(LATENCY_MS)
      }
      return work
    },

    /** Resolves with the server that has published the POM, or the kind of the refusal. */
    async pom(library, version, from = 'public', principal = READER, tool = undefined) {
      const { reader, repositories, blobs, guesser } = core
      const layout = parseLayout(filePath(library, version))
      const repository = repositories.find(from).value
      const opened = await reader.open(repository, layout, { principal, isDownload: true })
      if (!opened.ok) return opened.error.kind
      const file = opened.value
      guesser.follow({ principal, repository, tool }, layout, file)
      const body =
        file.kind === 'arriving'
          ? file.body.read({ start: 0, end: file.sizeBytes })
          : readPieces(blobs, (await reader.source(file)).value)
      return /<name>(\w+)/.exec(String(await buffer(body)))?.[1] ?? 'garbage'
    },

    /** Resolves with true if the file is served, or with the kind of the refusal. */
    async has(library, version, ending, from = 'public') {
      const layout = parseLayout(filePath(library, version, ending))
      const found = await core.reader.file(core.repositories.find(from).value, layout)
      return found.ok || found.error.kind
    },

    /** Resolves with the listed versions, or the kind of the refusal. A 404 lists nothing. */
    async versions(library, from = 'public') {
      const { reader, repositories } = core
      const layout = parseLayout(listPath(library))
      const list = await reader.metadata(repositories.find(from).value, layout)
      if (!list.ok) return list.error.kind === 'not-found' ? [] : list.error.kind
      return (
        Buffer.from(list.value.bytes)
          .toString()
          .match(/(?<=<version>)[^<]+/g) ?? []
      )
    },
  }
}

/** The requests for the steps on whole versions, and the state that they lead to. */
import { hash } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { temporaryDirectory } from '../../../support/fixture/server.ts'
import { libraryOf, propertiesOf } from '../../advisories/contents/fixture.ts'
import { affected, exportOf, record } from '../../advisories/osv/osv.ts'
import { pomOf } from '../../dependencies/poms.ts'
import { ADMINISTRATION } from '../real/administration.ts'
import type { Server } from '../real/server.ts'
import { WRITES } from '../real/writes.ts'
import { metadataOf } from '../universe.ts'
import {
  artifactOf,
  chainOf,
  directoryOf,
  FIXED,
  LIBRARY_VERSIONS,
  PARSER,
  PLUGIN,
  pathsOf,
  type Release,
  UPSTREAM_RELEASES,
  versionOf,
} from './universe.ts'

const METHODS = 'services/artifact-repo'
const XZ = Buffer.from('fd377a585a000004e6d6b446', 'hex')

/** For each server, every file that it could serve. */
const ADDRESSES = new WeakMap<Server, Set<string>>()

const responseOf = ({ ok }) => (ok ? 'done' : 'rejected')

export const REQUESTS = {
  /** The comparison of the state that follows fetches all files of the upstream. */
  async prepare(server: Server, _step, { upstream }) {
    const offer = (path, body, headers = {}) => {
      upstream.answer(path, { body, headers })
      upstream.answer(`${path}.sha1`, { body: hash('sha1', body) })
    }
    for (const release of UPSTREAM_RELEASES) {
      const published = versionOf(release.name) === FIXED ? new Date() : new Date('2020-01-01')
      for (const [path, body] of await filesOf(release))
        offer(path, body, { 'Last-Modified': published.toUTCString() })
    }
    offer(`${directoryOf(PARSER)}/maven-metadata.xml`, metadataOf(PARSER, LIBRARY_VERSIONS))
    ADDRESSES.set(
      server,
      new Set(UPSTREAM_RELEASES.flatMap(pathsOf).map((path) => `central/${path}`)),
    )
    const ranges = [PARSER, 'org.flawed:tool'].map((it) =>
      affected(it, 'introduced 0', `fixed ${FIXED}`),
    )
    const file = join(temporaryDirectory(), 'osv.zip')
    writeFileSync(file, await exportOf([record('TEST-1', 'CRITICAL', ranges)]))
    await server.admin.json('advisories', 'update', file)
  },

  async release(server: Server, release: Release) {
    const { repository, name } = release
    if (repository === 'stage' && !server.stages.has('stage'))
      server.stages.set(
        'stage',
        await server.api('POST', `${METHODS}/open-stage`, { with: ['ci'] }),
      )
    const root = server.stages.get(repository)?.path ?? `/repository/${repository}`
    const files = await filesOf(release)
    for (const [path] of files) {
      ADDRESSES.get(server).add(`releases/${path}`)
      if (repository === 'staging') ADDRESSES.get(server).add(`staging/${path}`)
    }
    if (artifactOf(name) !== PLUGIN)
      files.push([
        `${directoryOf(name)}/maven-metadata.xml`,
        metadataOf(artifactOf(name), [versionOf(name)]),
      ])
    for (const [path, body] of files) {
      if (!(await server.send('admin', 'PUT', `${root}/${path}`, body)).ok) return 'rejected'
    }
    return 'done'
  },

  async stageChain(server: Server, { needs }) {
    for (const release of chainOf(needs)) await REQUESTS.release(server, release)
  },

  /** Is `done` if any file of the version takes other bytes. */
  async overwrite(server: Server, { repository, name }) {
    const directory = `${repository}/${directoryOf(name)}/${versionOf(name)}/`
    for (const address of await servedBelow(server, directory)) {
      if ((await server.send('admin', 'PUT', `/repository/${address}`, 'other bytes')).ok)
        return 'done'
    }
    return 'rejected'
  },

  async delete(server: Server, { repository, name: target }) {
    try {
      return responseOf(await server.call('admin', 'delete', { repository, target, force: true }))
    } catch (error) {
      if (error.message.includes('is being published')) return 'try again'
      throw error
    }
  },
  restore: async (server: Server, { repository, name: target }) =>
    responseOf(await server.call('admin', 'restore', { repository, target })),
  promote: async (server: Server, { name: artifact }) =>
    responseOf(
      await server.call('admin', 'promote', {
        artifact,
        from: 'staging',
        to: 'releases',
        allowMissingDependencies: true,
      }),
    ),
  block: (server: Server, { name }) => ADMINISTRATION.block(server, { artifact: name }),
  unblockAll: ADMINISTRATION.unblockAll,
  set: ADMINISTRATION.set,
  cleanUp: WRITES.cleanUp,

  async check(server: Server, { by, repository, name }) {
    const input = { repository, artifact: artifactOf(name), version: versionOf(name) }
    const { ok, json } = await server.call(by, 'check-version', input)
    return ok
      ? { isFlawed: json.findings.length > 0, isUnchecked: json.doubts.length > 0 }
      : 'rejected'
  },

  publish: (server: Server, { by, failOn, allowUnchecked }) =>
    endStage(server, by, 'publish-stage', { failOn, allowUnchecked }),
  dropStage: (server: Server) => endStage(server, 'admin', 'drop-stage'),

  /** With `isMidway` the second step starts once the first module of the chain is served. */
  async together(server: Server, { steps: [first, second], isMidway }) {
    const run = async (step) => (await REQUESTS[step.kind](server, step)) ?? 'done'
    let isWaiting = isMidway
    const runFirst = () =>
      run(first).finally(() => {
        isWaiting = false
      })
    const runSecond = async () => {
      const path = `/repository/releases/${pathsOf(chainOf(undefined)[0])[0]}`
      while (isWaiting) if ((await server.send('admin', 'HEAD', path)).ok) break
      return run(second)
    }
    return Promise.all([runFirst(), runSecond()])
  },
}

export async function realState(server: Server): Promise<string[]> {
  const served = await servedBelow(server, '')
  const { hosted } = await server.api('POST', `${METHODS}/affected`, {
    target: `${PARSER}:(,${FIXED})`,
  })
  const holders = hosted.flatMap(({ groupId, artifactId, versions, repository }) =>
    versions.map((version) => `${groupId}:${artifactId}:${version} in ${repository} is affected`),
  )
  return [...served.map((address) => `${address} is served`), ...new Set(holders)]
}

async function servedBelow(server: Server, directory: string): Promise<string[]> {
  const addresses = [...ADDRESSES.get(server)].filter((it) => it.startsWith(directory))
  const responses = await Promise.all(
    addresses.map((it) => server.send('admin', 'GET', `/repository/${it}`)),
  )
  return addresses.filter((_, at) => responses[at].ok)
}

async function endStage(server: Server, by: string, method: string, input = {}) {
  const response = await server.call(by, method, { id: server.stages.get('stage').id, ...input })
  if (response.ok) server.stages.delete('stage')
  return responseOf(response)
}

async function filesOf(release: Release) {
  const { name, needs, packs } = release
  const extra = await libraryOf(name, packs === 'flaw' ? propertiesOf(`${PARSER}:1.2`) : {})
  const pom = pomOf(name, { dependencies: needs ? [needs] : [] })
  const bodies = [await libraryOf(name), pom, packs === 'unreadable' ? XZ : extra]
  return pathsOf(release).map((path, at) => [path, bodies[at]])
}

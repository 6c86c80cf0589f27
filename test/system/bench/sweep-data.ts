/** A server that has some of everything. Its size multiplies each number. */
import { writeFileSync } from 'node:fs'
import { Agent, request } from 'node:http'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import { concurrently } from '../../../src/base/concurrently.ts'
import { affected, exportOf, record } from '../../maven/advisories/osv/osv.ts'
import { type Project, pomOf } from '../../maven/dependencies/poms.ts'
import { jarOf } from '../../support/fixture/jar.ts'
import type { Upstream } from '../../support/fixture/upstream.ts'
import { type AetherServer, startAether } from './aether.ts'
import { filesOf, versionsFor, zipOf } from './console-data.ts'

export type Site = {
  readonly node: AetherServer
  readonly directory: string
  readonly token: string
  /** Sends as the administrator. Resolves with the text of a 2xx response. */
  send(method: string, path: string, body?: Buffer | string | object): Promise<string>
}

export const REPO = '/api/v1/services/artifact-repo'
export const SLICE = 'com.acme.apps:worker:1.0'

const SEVERITIES = ['LOW', 'MODERATE', 'HIGH', 'CRITICAL']

export const range = (count: number) => Array.from({ length: count }, (_, index) => index)

export async function startSite(directory: string, nodeFlags: readonly string[]): Promise<Site> {
  // A node keeps its administrator's token there.
  process.env['XDG_CONFIG_HOME'] = directory
  const node = await startAether({ directory, core: 'any', nodeFlags })
  const token = node.adminToken()
  return { node, directory, token, send: senderTo(node.origin, token) }
}

export function senderTo(origin: string, token: string): Site['send'] {
  const agent = new Agent({ keepAlive: true, timeout: 1_000 })
  return (method, path, body) =>
    new Promise((resolve, reject) => {
      const isJson = typeof body === 'object' && !Buffer.isBuffer(body)
      const type = isJson ? { 'Content-Type': 'application/json' } : {}
      const headers = { Authorization: `Bearer ${token}`, ...type }
      const outgoing = request(origin + path, { method, agent, headers }, async (response) => {
        const answer = await text(response).catch(String)
        if (response.statusCode < 400) resolve(answer)
        else reject(new Error(`${method} ${path}: ${response.statusCode} ${answer.slice(0, 300)}`))
      })
      outgoing.on('error', reject).end(isJson ? JSON.stringify(body) : body)
    })
}

const libraryAt = (index: number) => `org.library${index % 40}:library${index}`

export const blueprintOf = (name: string, instances: number) =>
  `[blueprint]\nname = "${name}"\nmin_healthy_time = "0s"\n` +
  `[slices.worker]\nartifact = "${SLICE}"\ninstances = ${instances}\nmemory = "128MB"\n`

/** Each adds one more entry of its kind. */
export const ADDITIONS = {
  block: ({ send }, at) =>
    send('POST', `${REPO}/block`, { target: `org.unwanted:lib${at}:[1.0,2.0)`, reason: 'Malware' }),
  grant: ({ send }, at) =>
    send('POST', '/api/v1/grants', {
      subject: `group:team${at % 200}`,
      action: 'read',
      repository: 'releases',
      groupId: `com.acme.team${at}`,
    }),
  dismissal: ({ send }, at) =>
    send('POST', `${REPO}/dismiss`, {
      advisory: `GHSA-${at % 100}`,
      artifact: `com.acme.team${at}:service`,
      reason: 'Not reachable',
      until: '90d',
    }),
  exemption: ({ send }, at) =>
    send('POST', `${REPO}/exempt`, {
      components: [`${libraryAt(at % 100)}:0.${at}`],
      reason: 'An upgrade is planned',
      until: '30d',
    }),
  token: ({ send }, at) => send('POST', '/api/v1/tokens', { name: `token${at}`, role: 'read' }),
  user: ({ send }, at) =>
    send('POST', '/api/v1/users', { name: `user${at}`, groups: [`team${at % 200}`] }),
  secret: ({ send }, at) => send('PUT', `/api/v1/secrets/secret${at}`, 'value'),
  'trust rule': ({ send }, at) =>
    send('POST', '/api/v1/trust', {
      name: `ci${at}`,
      role: 'read',
      issuer: 'https://127.0.0.1:1',
      audience: 'aether',
      claims: { project_path: `acme/project${at}` },
    }),
  repository: ({ send }, at) =>
    send('POST', '/api/v1/repositories', { name: `hosted${at}`, type: 'hosted' }),
  blueprint: ({ send }, at) => send('POST', '/api/v1/blueprints', blueprintOf(`app${at}`, 0)),
} satisfies Record<string, (site: Site, index: number) => Promise<string>>

/** Every third library has advisories. Those beyond the first thousand concern no library here. */
export async function addAdvisories(site: Site, count: number): Promise<void> {
  const records = range(count).map((at) => {
    const library = at < 1_000 ? libraryAt(3 * (at % 300)) : `org.elsewhere:library${at}`
    const versions = affected(library, 'introduced 0', `fixed 1.${1 + (at % 7)}`)
    return record(`GHSA-${at}`, SEVERITIES[at % SEVERITIES.length], [versions])
  })
  const bytes = await exportOf(records)
  writeFileSync(join(site.directory, 'all.zip'), bytes)
  await site.send('PUT', '/api/v1/advisories', bytes)
}

export async function deploySlice({ send }: Site): Promise<void> {
  const main = ['main.mjs', 'export const slice = {}'] as const
  const jar = await jarOf([`Slice-Artifact: ${SLICE}`, 'Slice-Main: main.mjs'], [main])
  await send('PUT', `/repository/releases/${stemOf(SLICE)}.jar`, jar)
  await send('PUT', `/repository/releases/${stemOf(SLICE)}.pom`, pomOf(SLICE))
}

function stemOf(name: string, build = name.split(':')[2]): string {
  const [groupId, artifactId, version] = name.split(':')
  return `${groupId.replaceAll('.', '/')}/${artifactId}/${version}/${artifactId}-${build}`
}

function filesOfModule(name: string, project: Project = {}, build?: string): [string, Buffer][] {
  const stem = stemOf(name, build)
  const pom: [string, Buffer] = [`${stem}.pom`, Buffer.from(pomOf(name, project))]
  if (project.packaging === 'pom') return [pom]
  return [[`${stem}.jar`, zipOf(['version.txt'], stem)], pom]
}

/** A release of `com.acme.shop:parent` with its modules, which use the libraries. */
function shopFiles(version: string, size: number): [string, Buffer][] {
  const parent = `com.acme.shop:parent:${version}`
  const names = range(10 * size).map((at) => `module${at}`)
  const xml = `<modules>${names.map((name) => `<module>${name}</module>`).join('')}</modules>`
  const modules = names.flatMap((name, at) => {
    const libraries = range(8).map((step) => `${libraryAt((at * 7 + step) % (100 * size))}:1.0`)
    const sibling = at === 0 ? [] : [`com.acme.shop:module${at >> 1}:${version}`]
    const dependencies = [...libraries, ...sibling]
    return filesOfModule(`com.acme.shop:${name}:${version}`, { parent, dependencies })
  })
  return [...filesOfModule(parent, { packaging: 'pom', xml }), ...modules]
}

/** Fills the server, and returns the ids of two stages that can be published. */
export async function fill(site: Site, upstream: Upstream, size: number) {
  const { send } = site
  const repeat = (count: number, add, atOnce = 16) =>
    concurrently(range(count * size), atOnce, (at) => add(site, at))
  const putAll = async (root: string, files) => {
    for (const [path, body] of files) await send('PUT', `${root}/${path}`, body)
  }

  await repeat(30, (_, at) =>
    putAll('/repository/releases', filesOfModule(`com.acme.retired:old${at}:1.0`)),
  )
  await send('DELETE', '/repository/releases/com/acme/retired/')
  await repeat(5, ADDITIONS.repository, 1)
  await send('POST', '/api/v1/repositories', { name: 'central', url: upstream.url })
  await addAdvisories(site, 500 * size)
  const libraries = [
    'org.slf4j:slf4j-api:2.0',
    ...range(100 * size).map((at) => `${libraryAt(at)}:1.0`),
  ]
  // The downloads are recorded for an air-gapped site.
  const recording = JSON.parse(await send('POST', '/api/v1/mirror/recordings', { site: 'site' }))
  const download = senderTo(site.node.origin, recording.token)
  await concurrently(libraries, 16, async (name) => {
    for (const [path, body] of filesOfModule(name)) {
      upstream.answer(path, { body })
      await download('GET', `/repository/central/${path}`)
    }
  })

  await concurrently(versionsFor(2_000 * size, 40 * size), 64, async (version) => {
    await putAll('/repository/releases', filesOf(version))
    await send('GET', `/repository/public/${filesOf(version)[0][0]}`)
  })
  await concurrently(['1.0', '1.1', '1.2'], 3, (version) =>
    putAll('/repository/releases', shopFiles(version, size)),
  )
  await putAll('/repository/hosted0', shopFiles('2.0', size))
  // The first SNAPSHOT has many builds.
  await repeat(10, async (_, at) => {
    for (const build of range(at === 0 ? 10 * size : 3)) {
      const stamp = `1.0-20260101.${100_000 + 100 * Math.floor(build / 60) + (build % 60)}-${build + 1}`
      const files = filesOfModule(`com.acme.nightly:build${at}:1.0-SNAPSHOT`, {}, stamp)
      await putAll('/repository/snapshots', files)
    }
  })
  const stageOf = async (files) => {
    const { id, path } = JSON.parse(await send('POST', '/api/v1/stages', {}))
    await putAll(path, files)
    return id
  }
  await repeat(5, (_, at) => stageOf(filesOfModule(`com.acme.staged:next${at}:1.0`)), 1)
  const stages = await Promise.all(['3.0', '3.1'].map((it) => stageOf(shopFiles(it, size))))

  for (const kind of ['block', 'grant', 'token']) await repeat(100, ADDITIONS[kind])
  for (const kind of ['user', 'secret', 'dismissal', 'exemption']) await repeat(50, ADDITIONS[kind])
  await repeat(5, ADDITIONS['trust rule'])
  await deploySlice(site)
  await repeat(5, ADDITIONS.blueprint, 1)
  await send('POST', '/api/v1/blueprints', blueprintOf('shop', 1))
  upstream.answer('hook', {})
  const addWebhook = (_, at) => {
    const webhook = {
      name: `hook${at}`,
      url: `${upstream.url}/hook`,
      groupId: `com.acme.team${at}`,
    }
    return send('POST', '/api/v1/webhooks', webhook)
  }
  await repeat(5, addWebhook, 1)
  await untilIndexed(site)
  return stages
}

export async function untilIndexed({ send }: Site): Promise<void> {
  for (;;) {
    const { isIndexing, coverage } = JSON.parse(
      await send('GET', '/api/v1/affected?target=no:library'),
    )
    if (!isIndexing && coverage.notIndexed === 0) return
    await sleep(1_000)
  }
}

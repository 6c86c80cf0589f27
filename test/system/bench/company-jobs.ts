/** The measurements of `company.ts`. Each returns its figures by name. */
import { execFile } from 'node:child_process'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { promisify } from 'node:util'
import { concurrently } from '../../../src/base/concurrently.ts'
import {
  deploy,
  MODULES,
  range,
  upload,
  VERSIONS,
  WITH_PARENT,
  WITHOUT_PARENT,
  writeProject,
} from './company-data.ts'
import type { Contender } from './server.ts'

export type Site = {
  server: Contender
  /** 1 for the usual size. */
  readonly size: number
  readonly directory: string
  /** The number of versions with the parent that the jobs have deployed. */
  children: number
  /** Absent for Nexus. */
  readonly aether?: {
    readonly launcher: string
    readonly token: string
    restart(): Promise<void>
  }
}

export type Figures = Record<string, number>

export const PAGE_VERSIONS = 50

/** The time in which Maven builds a module. Both indexes have begun their work by then. */
const BUILD_MS = 2_500
const PACED_MODULES = 10
const QUIET_MS = 1_000

/** The indexes check themselves this long after a start. */
const FIRST_CHECKS_MS = 17_000

export const PACED = "a module at Maven's pace, ms"
export const PACED_ALONE = '... without a parent, ms'
export const CLEANUP = 'first cleanup, ms a version'
export const WANTED_CPU = 'mirror wanted, ms'
export const WANTED_MEMORY = 'mirror wanted, MB'

export async function modules(site: Site): Promise<Figures> {
  const { server, size } = site
  const count = MODULES * size
  site.children += count + PACED_MODULES
  const deployAll = async () => {
    for (const index of range(count))
      await deploy(server, `com.acme:module-${index}:1.0`, WITH_PARENT)
    await untilIndexed(site)
  }
  const inOneGo = (await cpuMsOf(server, deployAll)) / count
  const paced = { [PACED]: 0, [PACED_ALONE]: 0 }
  for (const index of range(2 * PACED_MODULES)) {
    const [name, project] = index % 2 === 0 ? [PACED, WITH_PARENT] : [PACED_ALONE, WITHOUT_PARENT]
    const cpuMs = await cpuMsOf(server, async () => {
      await deploy(server, `com.acme:paced-${index}:1.0`, project)
      await sleep(BUILD_MS)
      await untilIdle(site, QUIET_MS)
    })
    paced[name] += cpuMs / PACED_MODULES
  }
  return { 'a module of a deploy without pauses, ms': inOneGo, ...paced }
}

/** Previews a cleanup after a restart, so that the node has no POM in memory. */
export async function cleanup(site: Site): Promise<Figures> {
  if (site.aether === undefined || site.children === 0) return {}
  for (const version of ['1', '2']) await deploy(site.server, `com.acme:old:${version}`, {})
  await untilIndexed(site)
  await site.aether.restart()
  const rules = { keepVersions: 1, keepUsed: '1ms', cleanupInclude: ['com.acme:old'] }
  await call(site, 'PATCH', '/api/v1/repositories/releases', rules)
  await sleep(FIRST_CHECKS_MS)
  await untilIdle(site, QUIET_MS)
  const cpuMs = await cpuMsOf(site.server, async () => {
    const input = { repository: 'releases', dryRun: true }
    const { versions } = await call(site, 'POST', '/api/v1/services/artifact-repo/clean-up', input)
    if (versions !== 1) throw new Error(`the cleanup would remove ${versions} versions`)
  })
  return { [CLEANUP]: cpuMs / site.children }
}

const NEXUS = '/service/rest/v1'
const SEARCH = `${NEXUS}/search?repository=releases&group=com.acme&name=NAME`

/** The pages, and whether Nexus has them. */
export const PAGES = [
  ['the artifact page', '/api/v1/artifacts/com.acme:NAME?limit=50', false],
  ['browsing', '/api/v1/browse?path=com/acme/NAME&limit=50', false],
  ["a page of Nexus's search", SEARCH, true],
  [
    'download the latest',
    `${NEXUS}/search/assets/download?repository=releases&group=com.acme&name=NAME&maven.extension=jar&sort=version`,
    true,
  ],
] as const

export async function pages(site: Site): Promise<Figures> {
  const { server, size, aether } = site
  const counts = { small: PAGE_VERSIONS, service: VERSIONS * size }
  for (const [name, count] of Object.entries(counts)) {
    await concurrently(range(count), 8, (index) => upload(server, `com.acme:${name}:1.${index}`))
    await deploy(server, `com.acme:${name}:2.0-SNAPSHOT`, {})
    site.children += count
  }
  await untilIndexed(site)
  const figures: Figures = {}
  for (const [title, path] of PAGES.filter(([, , isInNexus]) => aether || isInNexus)) {
    figures[`${title}, ms`] = await costOf(site, path.replace('NAME', 'service'))
    figures[`${title} with ${PAGE_VERSIONS} versions, ms`] = await costOf(
      site,
      path.replace('NAME', 'small'),
    )
  }
  figures['... continued, ms'] = await continuedCostOf(site, SEARCH.replace('NAME', 'service'))
  figures["a page of Nexus's components, ms"] = await costOf(
    site,
    `${NEXUS}/components?repository=releases`,
  )
  if (aether === undefined) return figures
  const directory = '/repository/public/com/acme/service/'
  figures['the listing of all versions, ms'] = await costOf(site, directory)
  figures["a group's metadata, ms"] = await costOf(site, `${directory}maven-metadata.xml`)
  return figures
}

/** A request is repeated until it has used this much CPU time, which is counted in steps of 10 ms. */
const SAMPLE_CPU_MS = 1_000
const CONTINUED_PAGES_MAX = 20

async function costOf(site: Site, path: string): Promise<number> {
  const sample = async () => {
    const startMs = site.server.process.cpuMs()
    let count = 0
    while (site.server.process.cpuMs() - startMs < SAMPLE_CPU_MS) {
      await call(site, 'GET', path)
      count++
    }
    return (site.server.process.cpuMs() - startMs) / count
  }
  // The first sample warms up.
  await sample()
  return sample()
}

/** Follows the continuation tokens of a query that the server has not answered before. */
async function continuedCostOf(site: Site, path: string): Promise<number> {
  let count = 0
  const cpuMs = await cpuMsOf(site.server, async () => {
    for (let token = ''; token !== null && count < CONTINUED_PAGES_MAX; count++) {
      const next = token && `&continuationToken=${token}`
      token = (await call(site, 'GET', `${path}&maven.extension=pom${next}`)).continuationToken
    }
  })
  return cpuMs / count
}

const REPORT_USAGE = `data:text/javascript,process.on('exit', () => console.error(JSON.stringify(process.resourceUsage())))`

/** Takes the proxy offline, so it must be the last job. */
export async function wanted(site: Site): Promise<Figures> {
  const { server, size, directory, aether } = site
  if (aether === undefined) return {}
  await call(site, 'PATCH', '/api/v1/repositories/central', { offline: true })
  const project = join(directory, 'project')
  writeProject(project, MODULES * size)
  const env = { ...process.env, AETHER_SERVER: server.origin, AETHER_TOKEN: aether.token }
  const command = ['--import', REPORT_USAGE, aether.launcher, 'mirror', 'wanted', project]
  const { stdout, stderr } = await promisify(execFile)(process.execPath, command, { env })
  if (!stdout.includes('org.other:library-7:1.7')) throw new Error(`the list is wrong: ${stderr}`)
  const { userCPUTime, systemCPUTime, maxRSS } = JSON.parse(stderr.trim().split('\n').at(-1))
  return { [WANTED_CPU]: (userCPUTime + systemCPUTime) / 1_000, [WANTED_MEMORY]: maxRSS / 1_000 }
}

async function cpuMsOf({ process }: Contender, work: () => Promise<void>): Promise<number> {
  const startMs = process.cpuMs()
  await work()
  return process.cpuMs() - startMs
}

/** Waits until the server has been quiet for longer than its indexes pause. */
export function untilIndexed(site: Site): Promise<void> {
  return untilIdle(site, 2 * BUILD_MS)
}

/** An idle Nexus uses more of a core than an idle node. */
async function untilIdle({ server, aether }: Site, windowMs: number): Promise<void> {
  const cpuMsMax = windowMs * (aether ? 0.01 : 0.04)
  while ((await cpuMsOf(server, () => sleep(windowMs))) > cpuMsMax);
}

export async function call({ server, aether }: Site, method: string, path: string, input?: object) {
  const response = await fetch(server.origin + path, {
    method,
    headers: aether && { Authorization: `Bearer ${aether.token}` },
    body: input && JSON.stringify(input),
    redirect: 'manual',
  })
  const text = await response.text()
  if (response.status >= 400) throw new Error(`${method} ${path}: ${response.status} ${text}`)
  return text.startsWith('{') ? JSON.parse(text) : text
}

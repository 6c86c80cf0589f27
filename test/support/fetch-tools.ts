/**
 * Downloads and builds what the heavy tests need, so that it counts against no test's time limit.
 *
 *   npm run test:fetch                  for the gate: Maven's and npm's caches, the previous release
 *   npm run test:fetch -- --all         also every supported Maven, and the air gap's upstream
 *   npm run test:fetch -- <version>...  only these releases
 */
import { cpSync, existsSync } from 'node:fs'
import { join } from 'node:path'
import { downloadNode } from '../../scripts/pinned-node.ts'
import {
  downloadFilesOf,
  GRADLE_PROJECT,
  MAVEN_PROJECT,
} from '../system/clients/air-gap-projects.ts'
import { MAVEN_VERSIONS, Maven, PLUGIN_CACHE, type Run, run } from '../system/clients/maven.ts'
import { fetchDeployPlugin } from '../system/hosts/builds.ts'
import { afterEveryFile, runAll } from './fixture/cleanup.ts'
import { installNode, OLDEST_NODE } from './fixture/fresh-machine.ts'
import { MAVEN_CLASSES, SHORT_LIVED } from './fixture/jvm.ts'
import { buildRelease } from './fixture/release-build.ts'
import { findRelease, PREVIOUS_RELEASE, programCacheOf } from './fixture/released.ts'
import { startServer, temporaryDirectory } from './fixture/server.ts'

const ROOT = join(import.meta.dirname, '../..')

function requireSuccess({ code, output }: Run): void {
  if (code !== 0) throw new Error(output)
}

function copyOfExample(name: string): string {
  const copy = temporaryDirectory()
  cpSync(join(ROOT, 'examples', name), copy, { recursive: true })
  return copy
}

async function fetchMavens(): Promise<void> {
  const maven = new Maven(temporaryDirectory(), 'http://127.0.0.1:1')
  requireSuccess(await maven.fetchPlugins())
  requireSuccess(await maven.mvn(copyOfExample('hello'), ['jar:help'], PLUGIN_CACHE))
  await fetchDeployPlugin(maven)
  await recordMavenClasses()
  const versions = process.argv.includes('--all') ? MAVEN_VERSIONS : MAVEN_VERSIONS.slice(0, 1)
  for (const version of versions) await maven.fetchMaven(version)
}

/** Records the classes that a deploy loads, which saves each later build a sixth of its time. */
async function recordMavenClasses(): Promise<void> {
  const maven = new Maven(temporaryDirectory(), (await startServer()).url)
  const cwd = maven.project({
    'pom.xml': maven.pom({ artifactId: 'classes', version: '1.0-SNAPSHOT' }),
    'src/main/java/Main.java': 'class Main {}',
  })
  const env = { MAVEN_OPTS: `${SHORT_LIVED.join(' ')} -XX:AOTCacheOutput=${MAVEN_CLASSES}` }
  const args = ['-B', 'deploy', `-Dmaven.repo.local=${maven.localRepository()}`]
  requireSuccess(await run('mvn', args, { cwd, env }))
}

async function fetchSpring(): Promise<void> {
  const args = ['-B', '-q', 'deploy', '-Dmaven.install.skip', '-Dmaven.deploy.skip']
  requireSuccess(await run('mvn', args, { cwd: copyOfExample('spring-orders') }))
}

async function buildReleases(versions: readonly string[]): Promise<void> {
  const sources = { repository: ROOT, archives: process.env['RELEASE_ARCHIVES'] }
  for (const release of versions.map(findRelease)) {
    const target = programCacheOf(release)
    if (existsSync(target)) continue
    process.stderr.write(`building release ${release.version} into ${target}\n`)
    await buildRelease(release, sources, target)
  }
}

async function fetchNodes(): Promise<void> {
  await installNode(OLDEST_NODE)
  downloadNode(`${process.platform}-${process.arch}`, temporaryDirectory())
}

function startJobs(args: readonly string[]): Promise<unknown>[] {
  if (args.length > 0 && !args.includes('--all')) return [buildReleases(args)]
  const releases = buildReleases([PREVIOUS_RELEASE])
  const airGap = args.includes('--all') ? [MAVEN_PROJECT, GRADLE_PROJECT].map(downloadFilesOf) : []
  return [releases, fetchMavens(), fetchSpring(), fetchNodes(), ...airGap]
}

const results = await Promise.allSettled(startJobs(process.argv.slice(2)))
await runAll(afterEveryFile)
for (const { reason } of results.filter(({ status }) => status === 'rejected')) {
  process.stderr.write(`${reason.message}\n`)
  process.exitCode = 1
}

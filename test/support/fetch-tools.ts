/**
 * Fills the caches of Maven and npm with what the journeys need, so that no download counts against
 * a test's time limit. With `--all` it also fetches every supported Maven.
 */
import { cpSync } from 'node:fs'
import { join } from 'node:path'
import { MAVEN_VERSIONS, Maven, PLUGIN_CACHE, type Run, run } from '../system/clients/maven.ts'
import { fetchDeployPlugin } from '../system/hosts/builds.ts'
import { afterEveryFile, runAll } from './fixture/cleanup.ts'
import { installNode, NODE_20 } from './fixture/fresh-machine.ts'
import { temporaryDirectory } from './fixture/server.ts'

function requireSuccess({ code, output }: Run): void {
  if (code !== 0) throw new Error(output)
}

function copyOfExample(name: string): string {
  const copy = temporaryDirectory()
  cpSync(join(import.meta.dirname, '../../examples', name), copy, { recursive: true })
  return copy
}

async function fetchMavens(): Promise<void> {
  const maven = new Maven(temporaryDirectory(), 'http://127.0.0.1:1')
  requireSuccess(await maven.fetchPlugins())
  requireSuccess(await maven.mvn(copyOfExample('hello'), ['jar:help'], PLUGIN_CACHE))
  await fetchDeployPlugin(maven)
  const versions = process.argv.includes('--all') ? MAVEN_VERSIONS : MAVEN_VERSIONS.slice(0, 1)
  for (const version of versions) await maven.fetchMaven(version)
}

async function fetchSpring(): Promise<void> {
  const args = ['-B', '-q', 'deploy', '-Dmaven.install.skip', '-Dmaven.deploy.skip']
  requireSuccess(await run('mvn', args, { cwd: copyOfExample('spring-orders') }))
}

const results = await Promise.allSettled([fetchMavens(), fetchSpring(), installNode(NODE_20)])
await runAll(afterEveryFile)
for (const { reason } of results.filter(({ status }) => status === 'rejected')) {
  process.stderr.write(`${reason.message}\n`)
  process.exitCode = 1
}

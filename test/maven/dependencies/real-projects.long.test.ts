/** A node resolves real projects through a proxy repository, and Maven says what is right. */

import { globSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { artifactPath, parseCoordinates } from '../../../src/maven/index.ts'
import { aether } from '../../cli/fixture.ts'
import { jarOf } from '../../support/fixture/jar.ts'
import { rounds } from '../../support/fixture/seed.ts'
import { startServer, temporaryDirectory } from '../../support/fixture/server.ts'
import { Upstream } from '../../support/fixture/upstream.ts'
import { MAVEN_VERSIONS, missingMaven, run } from '../../system/clients/maven.ts'
import { type Project, pomOf } from './poms.ts'
import { classPathsOfMaven, LOCAL_REPOSITORY } from './reactor.ts'
import { ALL_PROJECTS, FEW_PROJECTS, VARIED_PROJECTS } from './real-projects.ts'

const withMaven = test.skipIf(missingMaven() !== undefined)

withMaven.each([3, 4])(
  'real projects get the class path that Maven %i gives them',
  { timeout: 20 * 60_000 },
  async (major) => {
    expect(Object.keys(ALL_PROJECTS).length).toBeGreaterThan(40)
    const projects = rounds(major === 3 ? VARIED_PROJECTS : FEW_PROJECTS, ALL_PROJECTS)
    await compareWithMaven(projects, major === 4)
  },
)

async function compareWithMaven(
  projects: Record<string, Project>,
  isMaven4 = false,
): Promise<void> {
  const poms = Object.entries(projects).map(([name, it]) => [
    name,
    pomOf(`com.example:${name}:1`, it),
  ])
  const version = isMaven4 ? MAVEN_VERSIONS.at(-1) : undefined
  const { classPaths, output } = await classPathsOfMaven(Object.fromEntries(poms), version)
  expect(Object.keys(classPaths), output).toEqual(Object.keys(projects))

  const directory = temporaryDirectory()
  const server = await startServer({ data: join(directory, 'data'), cwd: directory })
  const env = { AETHER_SERVER: server.url, AETHER_TOKEN: server.token }
  const succeed = async (...args: string[]) => {
    const { exitCode, stdout, stderr } = await aether(args, { env, cwd: directory })
    expect(exitCode, stdout + stderr).toBe(0)
    return stdout
  }
  await succeed('repo', 'add', 'upstream', '--url', (await serveLocalRepository()).url)
  writeFileSync(join(directory, 'app.jar'), await jarOf(['Main-Class: App'], []))
  // Profiles depend on the version of Java.
  const [, java] = /Java version: (\d+)/.exec((await run('mvn', ['-v'], { cwd: directory })).output)
  for (const [name, pom] of poms) {
    writeFileSync(join(directory, 'pom.xml'), pom)
    await succeed('deploy', 'app.jar', '--pom', 'pom.xml')
    if (isMaven4) {
      const url = `${server.url}/repository/releases/com/example/${name}/1/${name}-1-build.pom`
      const headers = { authorization: `Bearer ${server.token}` }
      expect((await fetch(url, { method: 'PUT', headers, body: pom })).ok).toBe(true)
    }
    const slice = `[slices."com.example:${name}:1"]\nclasspath = "pom"\njava = ${java}\ninstances = 0`
    writeFileSync(join(directory, 'app.toml'), `[blueprint]\nname = "app"\n${slice}`)
    const plan = JSON.parse(await succeed('blueprint', 'apply', 'app.toml', '--dry-run', '--json'))
    const paths = plan.classPaths[name].map((it) => artifactPath(parseCoordinates(it).value))
    expect.soft(paths, name).toEqual(classPaths[name])
  }
}

async function serveLocalRepository(): Promise<Upstream> {
  const upstream = await Upstream.start()
  onTestFinished(() => upstream.close())
  upstream.serve(LOCAL_REPOSITORY)
  // Maven keeps a list of versions under the name of the repository that it came from.
  for (const path of globSync('**/maven-metadata-*.xml', { cwd: LOCAL_REPOSITORY })) {
    const body = readFileSync(join(LOCAL_REPOSITORY, path))
    upstream.answer(path.replace(/maven-metadata-[^/]+$/, 'maven-metadata.xml'), { body })
  }
  return upstream
}

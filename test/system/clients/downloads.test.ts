/** Tools that download a distribution from outside Maven's layout get it through a node. */
import { execFileSync } from 'node:child_process'
import { hash } from 'node:crypto'
import { chmodSync, existsSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { type Server, startServer, temporaryDirectory } from '../../support/fixture/server.ts'
import { Upstream } from '../../support/fixture/upstream.ts'
import { GRADLE_OPTS, gradle, tinyDistribution } from './gradle.ts'
import { isInstalled, Maven, missingMaven, PLUGIN_CACHE, run } from './maven.ts'

const missing = missingMaven()
const isRequired = process.env['AETHER_REQUIRE_CLIENTS'] === '1'
if (missing !== undefined) console.log(`skipped: ${missing}, so no tool downloads through a proxy`)

describe.skipIf(missing !== undefined && !isRequired)('Downloads through a proxy', () => {
  const directory = temporaryDirectory()
  let upstream: Upstream
  let server: Server
  let maven: Maven
  let downloads: string

  beforeAll(async () => {
    upstream = await Upstream.start()
    const settings = `[repositories.downloads]\ntype = "proxy"\nurl = "${upstream.url}"`
    writeFileSync(join(directory, 'aether.toml'), settings)
    server = await startServer({ cwd: directory })
    maven = new Maven(directory, server.url)
    downloads = `${server.url}/repository/downloads`
  })

  afterAll(async () => {
    await upstream?.close()
    await server?.stop()
  })

  it.skipIf(!isInstalled('gradle', '--version') && !isRequired)(
    'gradlew starts the distribution that it got',
    async () => {
      const zip = await tinyDistribution(maven)
      // As at Gradle's server: a redirect, and a SHA-256 only.
      const headers = { Location: `${upstream.url}/asset` }
      upstream.answer('gradle-8.5-bin.zip', { status: 307, headers })
      upstream.answer('asset', { body: zip })
      upstream.answer('gradle-8.5-bin.zip.sha256', { body: hash('sha256', zip) })

      const project = maven.project({
        'settings.gradle': '',
        'build.gradle': `wrapper { distributionUrl = '${downloads}/gradle-8.5-bin.zip' }`,
      })
      const home = join(directory, 'gradle')
      const generated = await gradle(project, 'wrapper', home)
      expect(generated.code, generated.output).toBe(0)
      const env = { GRADLE_USER_HOME: home, GRADLE_OPTS }
      const { output } = await run('./gradlew', [], { cwd: project, env })
      expect(output).toContain('downloaded Gradle')
    },
  )

  it('frontend-maven-plugin installs Node', async () => {
    const name = `node-v20.1.0-${process.platform}-${process.arch}`
    const distribution = maven.project({
      [`${name}/bin/node`]: '#!/bin/sh\necho v20.1.0\n',
      [`${name}/lib/node_modules/npm/bin/npm`]: '',
    })
    chmodSync(join(distribution, name, 'bin/node'), 0o755)
    const body = execFileSync('tar', ['-cz', name], { cwd: distribution })
    upstream.answer(`v20.1.0/${name}.tar.gz`, { body, headers: { 'Content-Encoding': 'gzip' } })

    const project = maven.project({ 'pom.xml': maven.pom({ artifactId: 'web', version: '1.0' }) })
    const plugin = 'com.github.eirslett:frontend-maven-plugin:1.15.0'
    const goal = [`${plugin}:install-node-and-npm`, '-DnodeVersion=v20.1.0']
    // Only the plugin is kept from run to run; it would cache Node there too.
    const fetched = await maven.mvn(project, [...goal, '-Dskip.installnodenpm'], PLUGIN_CACHE)
    expect(fetched.code, fetched.output).toBe(0)
    const { code, output } = await maven.mvn(project, [...goal, `-DnodeDownloadRoot=${downloads}/`])
    expect(code, output).toBe(0)
    expect(existsSync(join(project, 'node/node'))).toBe(true)
    expect(upstream.requests.map(({ path }) => path)).toContain(`v20.1.0/${name}.tar.gz`)
  })
})

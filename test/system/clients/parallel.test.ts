/** Real Maven with the settings of `aether setup maven --parallel`, through an empty proxy. */
import { hash } from 'node:crypto'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { beforeAll, describe, expect, test } from 'vitest'
import { pomOf, profilesOf } from '../../maven/dependencies/poms.ts'
import { pomPath } from '../../node/access/fixture.ts'
import { temporaryDirectory } from '../../support/fixture/server.ts'
import type { Upstream } from '../../support/fixture/upstream.ts'
import { Developer } from './developer.ts'
import { Maven, PLUGIN_CACHE } from './maven.ts'
import {
  AETHER,
  installMaven,
  isSkipped,
  maven,
  startEmptyProxy,
  unrequestedFiles,
} from './parallel-fixture.ts'

const LIBRARIES = Array.from({ length: 16 }, (_, at) => `org.parallel:library${at}:1`)
const EMPTY_JAR = Buffer.from('PK\x05\x06'.padEnd(22, '\0'), 'latin1')
const BY_DEFAULT = '<activeByDefault>true</activeByDefault>'

/** Only a failing test waits this long. */
const HOLD_MS = 20_000

/** Holds responses until all libraries are requested, and counts the concurrent requests. */
function barrier(holdMs: number) {
  const { promise, resolve } = Promise.withResolvers<void>()
  let waiting = 0
  return {
    peak: 0,
    async wait() {
      waiting += 1
      this.peak = Math.max(this.peak, waiting)
      if (waiting === LIBRARIES.length) resolve()
      void sleep(holdMs, undefined, { ref: false }).then(resolve)
      await promise
      waiting -= 1
    },
  }
}

function publish(upstream: Upstream, coordinates: string, dependencies = [], barriers = {}) {
  const files = { pom: pomOf(coordinates, { dependencies }), jar: EMPTY_JAR }
  for (const [extension, body] of Object.entries(files)) {
    const path = pomPath(coordinates).replace(/pom$/, extension)
    upstream.answer(`${path}.sha1`, { body: hash('sha1', body) })
    upstream.stream(path, async (_, response) => {
      await barriers[extension]?.wait()
      response.end(body)
    })
  }
}

/**
 * Prepares a project with a build extension, which Maven resolves without any plugin. The extension
 * is found only if the `activeByDefault` profiles of both the POM and the settings stay active.
 */
async function prepare(holdMs = HOLD_MS) {
  const { upstream, admin } = await startEmptyProxy()
  // The barriers must count Maven's own requests.
  await admin.ok('repo set central --prefetch off')
  const barriers = { pom: barrier(holdMs), jar: barrier(holdMs) }
  for (const library of LIBRARIES) publish(upstream, library, [], barriers)
  publish(upstream, 'org.parallel:extension:1', LIBRARIES)
  mkdirSync(join(admin.home, '.m2'))
  writeFileSync(
    join(admin.home, '.m2/settings.xml'),
    `<settings>
    <profiles><profile>
      <id>mine</id><activation>${BY_DEFAULT}</activation>
      <properties><fromSettings>1</fromSettings></properties>
    </profile></profiles>
  </settings>`,
  )
  const user = await new Developer(admin).setUp('maven --write --parallel')
  const xml = `${user.files['pom.xml']}
    ${profilesOf([BY_DEFAULT, { properties: { fromPom: 'extension' } }])}
    <build><extensions><extension>
      <groupId>org.parallel</groupId><artifactId>\${fromPom}</artifactId><version>\${fromSettings}</version>
    </extension></extensions></build>`
  const cwd = maven.project({ 'pom.xml': pomOf('com.acme:app:1', { packaging: 'pom', xml }) })
  const build = (command: string) => user.succeed(cwd, command, { AETHER_TOKEN: admin.token })
  return { upstream, admin, barriers, build }
}

const ALL_CONCURRENT = { pom: { peak: 16 }, jar: { peak: 16 } }

describe.skipIf(isSkipped)('setup maven --parallel', () => {
  let mvn: string

  beforeAll(async () => {
    mvn = await installMaven('3.9.16')
  }, 600_000)

  test('makes Maven 3.9 fetch 16 files concurrently, and no others', async () => {
    const { upstream, barriers, build } = await prepare()
    const log = await build(`${mvn} -B validate`)
    expect(barriers).toMatchObject(ALL_CONCURRENT)
    expect(unrequestedFiles(upstream, log)).toEqual([])
  })

  test.each(['3.10.3', '4.0.0-rc-5'])('takes effect in Maven %s', async (version) => {
    const { barriers, build } = await prepare()
    const log = await build(`${await installMaven(version)} -B -X validate`)
    expect(barriers).toMatchObject(ALL_CONCURRENT)
    expect(log).toContain('Collector skip mode disabled')
  })

  test('leaves Maven 3.8 working sequentially', async () => {
    const { upstream, barriers, build } = await prepare(1_000)
    // Maven 3.8 adds this library to every extension.
    publish(upstream, 'org.codehaus.plexus:plexus-utils:1.1')
    await build(`${await installMaven('3.8.8')} -B validate`)
    expect(barriers.pom.peak).toBe(1)
  })

  test('can be overridden for one build', async () => {
    const { barriers, build } = await prepare(1_000)
    await build(`${mvn} -B validate -Daether.dependencyCollector.impl=df`)
    expect(barriers.pom.peak).toBe(1)
  })

  test('applies under mirror record', async () => {
    const { barriers, build } = await prepare()
    await build(`${AETHER} mirror record site -- ${mvn} -B validate`)
    expect(barriers).toMatchObject(ALL_CONCURRENT)
  })

  test('applies under stage run', async () => {
    expect(await new Maven(temporaryDirectory(), '', mvn).fetchPlugins()).toMatchObject({ code: 0 })
    const { upstream, admin, barriers, build } = await prepare()
    upstream.serve(PLUGIN_CACHE)
    await build(`${AETHER} stage run -- ${mvn} -B deploy`)
    expect(barriers).toMatchObject(ALL_CONCURRENT)
    expect(await admin.status(`releases/${pomPath('com.acme:app:1')}`)).toBe(200)
  })
})

import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { type Server, startServer, temporaryDirectory } from '../../support/fixture/server.ts'
import { Upstream } from '../../support/fixture/upstream.ts'
import { useGradleDaemon } from './gradle.ts'
import {
  isInstalled,
  Maven,
  missingMaven,
  PLUGIN_CACHE,
  type Run,
  run,
  TESTED_NEWER_MAVENS,
} from './maven.ts'

const missing = missingMaven()
const isRequired = process.env['AETHER_REQUIRE_CLIENTS'] === '1'
if (missing !== undefined) console.log(`skipped: ${missing}, so no build goes through a proxy`)

/** One for each way in which a node refuses: 503, 403, and a download without its end. */
const FAULTS = [
  { name: 'failing', does: 'fails', reply: { status: 500 } },
  { name: 'refusing', does: 'may not serve the file', reply: { status: 451 } },
  {
    name: 'damaged',
    does: 'sends other bytes',
    reply: { headers: { 'X-Checksum-Sha1': '0'.repeat(40) } },
  },
]
type Fault = (typeof FAULTS)[number]

/** Maven 3.9 and 4 would wait and ask three more times before they fail. */
const NO_RETRIES = ['connector', 'transport'].map(
  (it) => `-Daether.${it}.http.retryHandler.count=0`,
)

function coordinatesOf(name: string): string {
  return `<groupId>org.late</groupId><artifactId>${name}</artifactId><version>1</version>`
}

/** A node that proxies `upstream`. The `settings.xml` in its directory makes it Maven's mirror. */
async function startNode(cwd: string, upstream: Upstream): Promise<Server> {
  const repositories = `
    [repositories.central]
    type = "proxy"
    url = "${upstream.url}"
    [repositories.public]
    type = "group"
    members = ["releases", "snapshots", "central"]`
  writeFileSync(join(cwd, 'aether.toml'), repositories)
  const server = await startServer({ cwd })
  const mirror = `<mirror><id>node</id><mirrorOf>*</mirrorOf><url>${server.url}/repository/public</url></mirror>`
  writeFileSync(join(cwd, 'settings.xml'), `<settings><mirrors>${mirror}</mirrors></settings>`)
  return server
}

describe.skipIf(missing !== undefined && !isRequired)('Builds with a proxy repository', () => {
  const directory = temporaryDirectory()
  const settings = join(directory, 'settings.xml')
  /** Another server, with what Maven has fetched by itself for such a build. */
  let upstream: Upstream
  let server: Server
  let maven: Maven

  beforeAll(async () => {
    expect(missing).toBeUndefined()
    upstream = await Upstream.start()
    upstream.serve(PLUGIN_CACHE)
    server = await startNode(directory, upstream)
    maven = new Maven(directory, server.url)
    const fetched = await maven.fetchPlugins()
    expect(fetched.code, fetched.output).toBe(0)
  })

  afterAll(async () => {
    await server.stop()
    await upstream.close()
  })

  /** Builds a jar with an empty local repository and no settings but ours. */
  async function build(name: string, settings: string): Promise<void> {
    const project = maven.project({
      'pom.xml': maven.pom({ artifactId: name, version: '1.0' }),
      'src/main/resources/content.txt': name,
    })
    const flags = ['-s', settings, '-gs', settings]
    const local = join(directory, `empty-${name}`)
    const { code, output } = await maven.mvn(project, [...flags, 'package'], local)
    expect(code, output).toBe(0)
  }

  it('builds by the node alone, also when the other server is gone', { tags: ['ci'] }, async () => {
    const gone = await Upstream.start()
    onTestFinished(() => gone.close())
    gone.serve(PLUGIN_CACHE)
    const cwd = temporaryDirectory()
    const node = await startNode(cwd, gone)
    onTestFinished(async () => void (await node.stop()))
    await build('first', join(cwd, 'settings.xml'))
    // A build's request overtakes a slow guess, so a file may be requested once in each way.
    const asked = gone.requests.map(({ path, headers }) => `${path} ${headers['aether-guess']}`)
    expect(asked.length).toBeGreaterThan(50)
    expect(new Set(asked).size).toBe(asked.length)
    await gone.close()
    await build('second', join(cwd, 'settings.xml'))
  })

  describe.each(TESTED_NEWER_MAVENS)('Maven %s', (version) => {
    let client: Maven
    beforeAll(async () => {
      client = await maven.fetchMaven(version)
    })

    it.each(FAULTS)(
      'fails while the other server $does, and works afterwards without -U',
      async (fault) => {
        const name = `${fault.name}-${version}`
        // A parent is needed by every version of Maven alike, before any plugin.
        const project = client.project({
          'pom.xml': `<project><modelVersion>4.0.0</modelVersion><parent>${coordinatesOf(name)}</parent><artifactId>child</artifactId><packaging>pom</packaging></project>`,
        })
        const flags = ['-s', settings, '-gs', settings, ...NO_RETRIES, 'validate']
        await recovers(name, fault, () => client.mvn(project, flags, join(directory, name)))
      },
    )
  })

  describe.skipIf(!isInstalled('which', 'gradle-current') && !isRequired)('Gradle', () => {
    const gradle = useGradleDaemon()

    it.each(FAULTS)('fails while the other server $does, and works afterwards', async (fault) => {
      const name = `${fault.name}-gradle`
      const project = maven.project({
        'settings.gradle': '',
        'build.gradle': `repositories { maven { url = '${server.url}/repository/public' } }
          configurations { needed }
          dependencies { needed 'org.late:${name}:1' }
          task fetch(type: Copy) { from configurations.needed; into 'got' }`,
      })
      const flags = ['-g', join(directory, 'gradle'), 'fetch']
      await recovers(name, fault, () => run(gradle, flags, { cwd: project }))
    })
  })

  /** The client remembers nothing of a fault: with the same local files, its next build works. */
  async function recovers(name: string, { reply }: Fault, build: () => Promise<Run>) {
    const path = `org/late/${name}/1/${name}-1.pom`
    // So long that clients get its beginning before it is verified.
    const description = `<description>${'long\n'.repeat(40_000)}</description>`
    const body = `<project><modelVersion>4.0.0</modelVersion>${coordinatesOf(name)}<packaging>pom</packaging>${description}</project>`
    upstream.answer(path, { body, ...reply })
    const failed = await build()
    expect(failed.code, failed.output).toBe(1)
    expect(upstream.requests.map((request) => request.path)).toContain(path)
    upstream.answer(path, { body })
    // A remote that has failed several times gets no requests for a while.
    const status = async () => (await fetch(`${server.url}/repository/public/${path}.sha1`)).status
    await expect.poll(status, { timeout: 90_000, interval: 250 }).toBe(200)
    const { code, output } = await build()
    expect(code, output).toBe(0)
  }
})

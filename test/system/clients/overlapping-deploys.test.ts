/** Two real `mvn deploy` of one release, with different classes, at overlapping times. */
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createServer, request } from 'node:http'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { ClusterFixture } from '../../support/fixture/cluster.ts'
import { rounds, seeds } from '../../support/fixture/seed.ts'
import { temporaryDirectory } from '../../support/fixture/server.ts'
import { GROUP_PATH, Maven, missingMaven } from './maven.ts'
import { Random } from './random.ts'

/** Delay of each request. A deploy then takes about two seconds from its jar to its metadata. */
const LATENCY_MS = 300
const OFFSET_MS_MAX = 1_800

const isSkipped = missingMaven() !== undefined && process.env['AETHER_REQUIRE_CLIENTS'] !== '1'

describe.skipIf(isSkipped).each([
  ['one node', ['n1']],
  ['two nodes of three', ['n1', 'n2', 'n3']],
])('overlapping deploys through %s', (_, ids) => {
  let cluster: ClusterFixture
  let maven: Maven

  beforeAll(async () => {
    cluster = await ClusterFixture.found(ids, {
      directory: temporaryDirectory(),
      host: '127.0.0.1',
    })
    if (ids.length === 1) cluster.node('n1').runAlone()
    for (const id of ids) cluster.node(id).launch()
    await Promise.all(ids.map((id) => cluster.node(id).ready()))
    maven = new Maven(temporaryDirectory(), cluster.node('n1').origin)
    expect((await maven.fetchPlugins()).code).toBe(0)
  })
  afterAll(() => cluster.close())

  it.each(seeds(rounds(2, 5)))(
    'leave the files of the job that succeeds, seed %i',
    async (seed) => {
      const version = `1.${seed}`
      const offsetMs = new Random(seed).below(OFFSET_MS_MAX)
      const arrivals = [Promise.withResolvers<void>(), Promise.withResolvers<void>()]
      const bothBuilt = Promise.all(arrivals.map(({ promise }) => promise))
      const jobs = [ids[0], ids.at(-1)].map(async (id, job) => {
        const start = bothBuilt.then(() => sleep(job * offsetMs))
        const url = await relayTo(cluster.node(id).origin, async () => {
          arrivals[job].resolve()
          await start
          await sleep(LATENCY_MS)
        })
        const project = maven.project({
          'pom.xml': maven.pom({ artifactId: 'lib', version }),
          [`src/main/java/Job${job}.java`]: `class Job${job} {}`,
        })
        const target = `-DaltDeploymentRepository=aether::default::${url}/repository/releases`
        const level = ['-Dmaven.compiler.source=17', '-Dmaven.compiler.target=17']
        const run = await maven.mvn(project, ['deploy', target, ...level])
        arrivals[job].resolve()
        return { ...run, jar: join(project, 'target', `lib-${version}.jar`) }
      })

      const [winner, loser] = (await Promise.all(jobs)).sort((a, b) => a.code - b.code)
      expect(winner.code, winner.output).toBe(0)
      const path = `repository/releases/${GROUP_PATH}/lib/${version}/lib-${version}.jar`
      for (const id of ids) {
        const served = await (await fetch(`${cluster.node(id).origin}/${path}`)).bytes()
        expect(readFileSync(winner.jar).equals(served), `offset ${offsetMs} ms`).toBe(true)
      }
      expect(loser).toMatchObject({ code: 1, output: expect.stringMatching(/\b409\b/) })
    },
  )
})

/** Starts a proxy that awaits `hold` before it passes a request on. Resolves with its URL. */
async function relayTo(origin: string, hold: () => Promise<void>): Promise<string> {
  const relay = createServer(async (incoming, outgoing) => {
    const body = Buffer.concat(await incoming.toArray())
    await hold()
    request(origin + incoming.url, { method: incoming.method, agent: false }, (response) => {
      response.pipe(outgoing.writeHead(response.statusCode, response.headers))
    })
      .on('error', () => outgoing.destroy())
      .end(body)
  })
  await once(relay.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void relay.close())
  return `http://127.0.0.1:${relay.address().port}`
}

/** Real builds download and deploy through the manual's HAProxy while nodes fail. */
import { createHash } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import { afterAll, beforeAll, describe, expect, onTestFailed, test } from 'vitest'
import { PARTITION_COUNT } from '../../../src/cluster/partition/index.ts'
import { rounds } from '../../support/fixture/seed.ts'
import { type BalancedRequest, missingForBed, PUBLIC_URL, TestBed, until } from '../hosts/bed.ts'
import { Builds, type HeldBuild } from '../hosts/builds.ts'
import { NODE_FAILURES, type NodeFailure, TWO_ZONES, ZONE_LOSS } from '../hosts/node-failures.ts'
import { isInstalled, MAVEN_VERSIONS, missingMaven } from './maven.ts'
import { installMaven, maven } from './parallel-fixture.ts'

const missing = missingForBed() ?? missingMaven()
const isRequired = process.env['AETHER_REQUIRE_CLIENTS'] === '1'

const [MAVEN_3_8, MAVEN_3_9, MAVEN_3_10] = MAVEN_VERSIONS
const GRADLE = 'gradle-current'
const lacksGradle = !isRequired && !isInstalled('which', GRADLE)

/** Maven 3.8 retries the fewest errors. Later versions share another transport. */
function mavensFor({ isAbrupt }: NodeFailure): string[] {
  const oneOfEachTransport = [MAVEN_3_8, MAVEN_3_10]
  return rounds(isAbrupt ? oneOfEachTransport : [MAVEN_3_8], [MAVEN_3_8, MAVEN_3_9, MAVEN_3_10])
}

/** By chance, a build may send no request to the failed node before its health check fails. */
const ATTEMPTS_MAX = 5

/** Gives the node several requests within the three seconds in which a removed node still runs. */
const REQUEST_PAUSE_MS = 250

describe.skipIf(missing !== undefined && !isRequired)('builds continue', () => {
  let bed: TestBed
  let builds: Builds
  /** The node to which HAProxy sends the client's builds while all nodes are up. */
  let home: string
  let probeCount = 0

  describe('on three nodes', () => {
    useBed()

    // Maven 3.8 retries the fewest errors, and this failure leaves the balancer without any signal.
    test('with Maven 3.8 when a machine vanishes', { tags: ['ci'] }, async () => {
      await expectSuccess([MAVEN_3_8], NODE_FAILURES['loses its link without a reset'], home)
    })

    test.for(Object.keys(NODE_FAILURES).filter((name) => name !== 'is drained'))(
      'with Maven and Gradle when a node %s',
      async (name, { skip }) => {
        skip(lacksGradle, `${GRADLE} is not installed`)
        const failure = NODE_FAILURES[name]
        await expectSuccess([GRADLE, ...mavensFor(failure)], failure, home)
      },
    )

    test('with every download when all nodes stall', async () => {
      const url = `${PUBLIC_URL}/repository/releases/org/stall/1/stall-1.zip`
      await until(async () => (await upload(url)).stderr || undefined)
      const download = () => bed.curl(['-u', `:${bed.token}`, url])
      onTestFailed(() => console.log(bed.complaints()))
      await untilRecovered()
      const stall = NODE_FAILURES['stalls together with all others'].begin(
        bed,
        home,
        async () => {},
      )
      expect(await errorsDuring(stall, download)).toEqual([])
    })

    test('with Maven, Gradle and every upload of curl when a node is drained', async ({ skip }) => {
      skip(lacksGradle, `${GRADLE} is not installed`)
      const send = (at) =>
        upload(`${PUBLIC_URL}/repository/releases/org/drain/${at}/drain-${at}.zip`)
      const drain = NODE_FAILURES['is drained']
      const begin = async (...args) =>
        expect.soft(await errorsDuring(drain.begin(...args), send)).toEqual([])
      await expectSuccess([GRADLE, ...mavensFor(drain)], { ...drain, begin }, home)
    })
  })

  describe('on five nodes in two zones', () => {
    useBed(TWO_ZONES)

    test('with Maven and Gradle when the smaller zone is lost', async ({ skip }) => {
      skip(lacksGradle, `${GRADLE} is not installed`)
      await bed.untilFullStrength()
      expect(JSON.parse(await bed.aether('cluster', 'status', '--json')).zones).toEqual([
        { name: 'east', isNeededForQuorum: true, dependentPartitions: PARTITION_COUNT },
        { name: 'west', isNeededForQuorum: false, dependentPartitions: 0 },
      ])
      await expectSuccess([GRADLE, ...mavensFor(ZONE_LOSS)], ZONE_LOSS, 'west')
    })
  })

  function useBed(zones?: Record<string, string>) {
    beforeAll(async () => {
      expect(missing).toBeUndefined()
      bed = new TestBed(zones)
      builds = new Builds(bed)
      await bed.prepare()
      await bed.startRepository()
      home = await bed.nodeOfClient()
      await builds.prepare(maven)
    }, 600_000)
    afterAll(() => bed?.close())
  }

  async function untilRecovered() {
    await bed.untilFullStrength()
    await until(async () => ((await bed.nodeOfClient()) === home ? undefined : `${home} is down`))
  }

  function upload(url: string) {
    return bed.curl(['-u', `:${bed.token}`, '-T', '-', url], 'text')
  }

  /** Sends requests that are never repeated, for as long as the failure takes. */
  async function errorsDuring(failing: Promise<void>, send) {
    const ended = failing.then(() => true)
    const requests = []
    do requests.push(send(requests.length))
    while (!(await Promise.race([ended, sleep(REQUEST_PAUSE_MS, false)])))
    const runs = await Promise.all(requests)
    return runs.filter(({ code }) => code !== 0)
  }

  /** Starts a download and a deploy with a client, which is `GRADLE` or a version of Maven. */
  async function start(client: string): Promise<HeldBuild[]> {
    if (client === GRADLE) return [await builds.downloadAndDeployWithGradle(GRADLE)]
    const program = await installMaven(client)
    return Promise.all([builds.downloadWithMaven(program), builds.deployWithMaven(program)])
  }

  /** Repeats an abrupt failure for each client until it has affected a download and a deploy. */
  async function expectSuccess(clients: string[], failure: NodeFailure, victim: string) {
    onTestFailed(() => console.log(bed.complaints()))
    let unaffected = clients.flatMap((client) => [
      { client, kind: 'download' },
      { client, kind: 'deploy' },
    ])
    for (let attempts = 0; unaffected.length > 0 && attempts < ATTEMPTS_MAX; attempts++) {
      const remaining = [...new Set(unaffected.map(({ client }) => client))]
      const held = (await Promise.all(remaining.map(start))).flat()
      const affected = await expectBuildsToSurvive(held, failure, victim)
      if (!failure.isAbrupt) return
      unaffected = unaffected.filter(
        ({ client, kind }) =>
          !affected.some((it) => it.agent.includes(agentOf(client)) && kindOf(it) === kind),
      )
    }
    expect(unaffected).toEqual([])
  }

  /** Returns the requests that the failure affected. */
  async function expectBuildsToSurvive(held: HeldBuild[], failure: NodeFailure, victim: string) {
    await untilRecovered()
    await openIdleConnections()
    bed.takeRequests()
    let statuses: Promise<string> | undefined
    await failure.begin(bed, victim, () => {
      statuses = uploadLikeMaven()
      return builds.resume()
    })
    const runs = await Promise.all(held.map(({ ended }) => ended))
    expect.soft(await statuses).toMatch(/^((201|429|000) )+$/)
    await failure.end?.(bed, victim)
    const affected = bed.takeRequests().filter(isAffected)
    console.log(affected.map((request) => Object.values(request).join(' ')).join('\n'))

    for (const { code, output } of runs) {
      expect.soft(code, output).toBe(0)
      // Maven only warns if it cannot download a checksum.
      expect.soft(output).not.toContain('Could not validate integrity')
    }
    await expectStored(held.flatMap(({ deploys }) => deploys))
    return affected
  }

  /** Gives HAProxy idle connections to the node, as on a busy day. Requests get stuck in them. */
  async function openIdleConnections() {
    const url = `${PUBLIC_URL}/health/live?[1-90]`
    const parallel = ['--parallel', '--parallel-immediate', '--parallel-max', '30', '--http1.1']
    // On a busy machine, some of the concurrent TLS handshakes time out.
    await until(async () => /curl:.*/.exec((await bed.curl([...parallel, url])).stderr)?.[0])
  }

  /**
   * Uploads files without checksums, and returns the statuses. A real Maven often meets the failure
   * with a checksum, and then succeeds whatever the status is. 000 is a closed connection.
   */
  async function uploadLikeMaven(): Promise<string> {
    const file = `${PUBLIC_URL}/repository/releases/org/probe/${++probeCount}/probe-${probeCount}`
    const uploads = Array.from({ length: 12 }, (_, at) => `-T probe -o /dev/null ${file}-${at}.zip`)
    return bed.client.administer(`echo text >probe
      curl -s --http1.1 --cacert ${bed.authority} -u :${bed.token} -A Apache-Maven/3 \\
        -w '%{http_code} ' ${uploads.join(' ')} || true`)
  }

  async function expectStored(urls: string[]) {
    const curl = `curl -sSf --cacert ${bed.authority} -u :${bed.token}`
    const output = await bed.client.administer(`${curl} ${urls.join(' ')} | sha256sum`)
    const expected = createHash('sha256').update(Buffer.concat(urls.map(() => builds.file)))
    expect(output).toContain(expected.digest('hex'))
  }
})

function agentOf(client: string): string {
  return client === GRADLE ? 'Gradle' : `Maven/${client.split('.', 2).join('.')}`
}

function kindOf({ path }: BalancedRequest): string {
  return path.includes('/bom') ? 'download' : 'deploy'
}

function isAffected({ status, retries, ending }: BalancedRequest): boolean {
  return status >= 429 || retries !== '0' || ending !== '--'
}

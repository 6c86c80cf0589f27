/** Real builds download and deploy through the manual's HAProxy while nodes fail. */
import { createHash } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import { afterAll, beforeAll, describe, expect, onTestFailed, test } from 'vitest'
import { type BalancedRequest, missingForBed, PUBLIC_URL, TestBed, until } from '../hosts/bed.ts'
import { Builds, type HeldBuild } from '../hosts/builds.ts'
import { NODE_FAILURES, type NodeFailure, TWO_ZONES, ZONE_LOSS } from '../hosts/node-failures.ts'
import { isInstalled, MAVEN_VERSIONS, missingMaven } from './maven.ts'
import { installMaven, maven } from './parallel-fixture.ts'

const missing = missingForBed() ?? missingMaven()
const isRequired = process.env['AETHER_REQUIRE_CLIENTS'] === '1'

const [MAVEN_3_8, MAVEN_3_9, MAVEN_3_10] = MAVEN_VERSIONS
const GRADLE = 'gradle-current'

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
  const programs = new Map<string, string>()

  describe('on three nodes', () => {
    useBed()

    // Maven 3.8 retries the fewest errors, and this failure leaves the balancer without any signal.
    test('with Maven 3.8 when a machine vanishes', { tags: ['ci'] }, async () => {
      const start = () => startMaven(MAVEN_3_8)
      await expectSuccess(start, NODE_FAILURES['loses its link without a reset'], home, [
        'Maven/3.8',
      ])
    })

    test.for(Object.keys(NODE_FAILURES))(
      'with Maven 3.8, 3.9 and 3.10, and Gradle when a node %s',
      async (name, { skip }) => {
        skip(!isRequired && !isInstalled(GRADLE, '--version'), `${GRADLE} is not installed`)
        await expectSuccess(startAll, NODE_FAILURES[name], home, [
          'Maven/3.8',
          'Maven/3.9',
          'Maven/3.10',
          'Gradle',
        ])
      },
    )

    test('with every download when all nodes stall', async () => {
      const url = `${PUBLIC_URL}/repository/releases/org/stall/1/stall-1.zip`
      await until(async () => (await upload(url)).stderr || undefined)
      const download = () => bed.curl(['-u', `:${bed.token}`, url])
      const failure = NODE_FAILURES['stalls together with all others']
      expect(await errorsDuring(failure, download)).toEqual([])
    })

    test('with every upload of curl when a node is drained', async () => {
      const send = (at) =>
        upload(`${PUBLIC_URL}/repository/releases/org/drain/${at}/drain-${at}.zip`)
      expect(await errorsDuring(NODE_FAILURES['is drained'], send)).toEqual([])
    })
  })

  describe('on five nodes in two zones', () => {
    useBed(TWO_ZONES)

    test('with Maven 3.8, 3.9 and 3.10, and Gradle when the smaller zone is lost', async ({
      skip,
    }) => {
      skip(!isRequired && !isInstalled(GRADLE, '--version'), `${GRADLE} is not installed`)
      await bed.untilFullStrength()
      expect(JSON.parse(await bed.aether('cluster', 'status', '--json')).zones).toEqual([
        { name: 'east', isNeededForQuorum: true, dependentPartitions: 1_024 },
        { name: 'west', isNeededForQuorum: false, dependentPartitions: 0 },
      ])
      await expectSuccess(startAll, ZONE_LOSS, 'west', [])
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
  async function errorsDuring(failure: NodeFailure, send) {
    onTestFailed(() => console.log(bed.complaints()))
    await untilRecovered()
    const ended = failure.begin(bed, home, async () => {}).then(() => true)
    const requests = []
    do requests.push(send(requests.length))
    while (!(await Promise.race([ended, sleep(REQUEST_PAUSE_MS, false)])))
    const runs = await Promise.all(requests)
    await failure.end?.(bed, home)
    return runs.filter(({ code }) => code !== 0)
  }

  async function startAll(): Promise<HeldBuild[]> {
    const held = await Promise.all([
      builds.downloadAndDeployWithGradle(GRADLE),
      startMaven(MAVEN_3_10),
      startMaven(MAVEN_3_9),
      startMaven(MAVEN_3_8),
    ])
    return held.flat()
  }

  async function startMaven(version: string): Promise<HeldBuild[]> {
    const program = programs.get(version) ?? (await installMaven(version))
    programs.set(version, program)
    return Promise.all([builds.downloadWithMaven(program), builds.deployWithMaven(program)])
  }

  /** Repeats an abrupt failure until it has affected a download and a deploy of every agent. */
  async function expectSuccess(
    start: () => Promise<HeldBuild[]>,
    failure: NodeFailure,
    victim: string,
    agents: string[],
  ) {
    onTestFailed(() => console.log(bed.complaints()))
    let unaffected = (failure.isAbrupt ? agents : []).flatMap((agent) => [
      { agent, kind: 'download' },
      { agent, kind: 'deploy' },
    ])
    let attempts = 0
    do {
      const affected = await expectBuildsToSurvive(await start(), failure, victim)
      unaffected = unaffected.filter(
        ({ agent, kind }) =>
          !affected.some((it) => it.agent.includes(agent) && kindOf(it) === kind),
      )
    } while (unaffected.length > 0 && ++attempts < ATTEMPTS_MAX)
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

function kindOf({ path }: BalancedRequest): string {
  return path.includes('/bom') ? 'download' : 'deploy'
}

function isAffected({ status, retries, ending }: BalancedRequest): boolean {
  return status >= 429 || retries !== '0' || ending !== '--'
}

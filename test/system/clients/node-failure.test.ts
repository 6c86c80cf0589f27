/** Real builds download and deploy through the manual's HAProxy while one of three nodes fails. */
import { createHash } from 'node:crypto'
import { afterAll, beforeAll, describe, expect, onTestFailed, test } from 'vitest'
import {
  type BalancedRequest,
  missingForBed,
  NODES,
  PUBLIC_URL,
  TestBed,
  until,
} from '../hosts/bed.ts'
import { Builds, type HeldBuild } from '../hosts/builds.ts'
import { NODE_FAILURES, type NodeFailure } from '../hosts/node-failures.ts'
import { isInstalled, MAVEN_VERSIONS, missingMaven } from './maven.ts'
import { installMaven, maven } from './parallel-fixture.ts'

const missing = missingForBed() ?? missingMaven()
const isRequired = process.env['AETHER_REQUIRE_CLIENTS'] === '1'

const [MAVEN_3_8, MAVEN_3_9] = MAVEN_VERSIONS
const GRADLE = 'gradle-current'

/** By chance, a build may send no request to the failed node before its health check fails. */
const ATTEMPTS_MAX = 5

describe.skipIf(missing !== undefined && !isRequired)('builds continue', () => {
  let bed: TestBed
  let builds: Builds
  let probeCount = 0
  const programs = new Map<string, string>()

  beforeAll(async () => {
    expect(missing).toBeUndefined()
    bed = new TestBed()
    builds = new Builds(bed)
    await bed.prepare()
    await bed.startRepository()
    await builds.prepare(maven)
  }, 600_000)
  afterAll(() => bed?.close())

  // Maven 3.8 retries the fewest errors, and this failure leaves the balancer without any signal.
  test('with Maven 3.8 when a machine vanishes', { tags: ['ci'] }, async () => {
    const start = () => startMaven(MAVEN_3_8)
    await expectSuccess(start, NODE_FAILURES['loses its link without a reset'], 'c', ['Maven/3.8'])
  })

  test.for(Object.keys(NODE_FAILURES))(
    'with Maven 3.8, Maven 3.9 and Gradle when a node %s',
    async (name, { skip }) => {
      skip(!isRequired && !isInstalled(GRADLE, '--version'), `${GRADLE} is not installed`)
      const victim = NODES[Object.keys(NODE_FAILURES).indexOf(name) % NODES.length]
      await expectSuccess(startAll, NODE_FAILURES[name], victim, [
        'Maven/3.8',
        'Maven/3.9',
        'Gradle',
      ])
    },
  )

  async function startAll(): Promise<HeldBuild[]> {
    const held = await Promise.all([
      builds.downloadAndDeployWithGradle(GRADLE),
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
    await bed.untilFullStrength()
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

  /** Gives HAProxy idle connections to every node, as on a busy day. Requests get stuck in them. */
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

/** Runs concurrent builds against failing upstreams, and compares each response with a model. */
import * as fc from 'fast-check'
import { DENIED_GROUP, openGroup, TODAY_MS } from './group.ts'
import { SERVERS } from './stand-ins.ts'

export const INVARIANTS = {
  failure:
    'a failure never becomes a 404, and only a long outage, a 429 or a page skips an upstream',
  lists: 'version lists and files agree',
  rules: 'rules hold on every route',
  recovery: 'an upstream is used again within 15 seconds',
  available: 'requests succeed unless an outage lasts more than three seconds',
}

const YOUNG = '3.0'
const UNPUBLISHED = '9.9'

/** The versions that each server has of a library. */
const SHAPES = {
  plain: { central: ['1.0', '1.1'] },
  young: { central: ['1.0', YOUNG] },
  denied: { central: ['1.0'] },
  nightly: { central: ['1.0', '1.1'], snapshots: ['2.0-SNAPSHOT'] },
  plugin: { portal: ['1.0', '1.1'] },
  mixed: { mixed: ['1.0', '1.1-SNAPSHOT'] },
  unreleased: { mixed: ['1.0-SNAPSHOT'] },
  vendor: { vendor: ['1.0'] },
  stored: { bucket: ['1.0', '1.1'] },
  impostor: { central: ['1.0'], bucket: ['1.0'] },
}

const OUTAGES = {
  overloaded: () => ({ status: 503 }),
  gateway: () => ({ status: 502, body: '<html><h1>Bad Gateway</h1></html>' }),
  reset: () => 'reset',
  hang: () => 'hang',
}

const REJECTIONS = {
  ban: () => ({ status: 403 }),
  limit: () => ({ status: 429, headers: { 'retry-after': '30' } }),
  signIn: () => ({ status: 203, body: '<html><title>Sign In</title></html>' }),
  page: () => ({ body: '<html><title>Error</title></html>' }),
  firewall: (path, round) => (path.includes(`-r${round}/`) ? { status: 403 } : undefined),
}

const anyRound = fc
  .record({
    server: fc.constantFrom('central', 'central', ...SERVERS),
    fault: fc.constantFrom('none', 'firewall', ...Object.keys({ ...OUTAGES, ...REJECTIONS })),
    durationMs: fc.constantFrom(1_500, 3_000, 3_000, 20_000, 60_000),
    requests: fc.array(
      fc.record({
        shape: fc.constantFrom(...Object.keys(SHAPES)),
        choice: fc.nat(59),
        percent: fc.oneof(fc.constant(0), fc.nat(110)),
      }),
      { minLength: 25, maxLength: 40 },
    ),
  })
  // No client can tell a file that S3 denies from a file that it does not have.
  .filter(({ server, fault }) => !(server === 'bucket' && fault === 'firewall'))

const anyPlan = fc.record({
  order: fc.shuffledSubarray(
    SERVERS.filter((it) => it !== 'bucket'),
    { minLength: SERVERS.length - 1 },
  ),
  mixedVersions: fc.constantFrom('release', 'any'),
  rounds: fc.array(anyRound, { minLength: 6, maxLength: 6 }),
})

/** Returns the violations, each with the key of its invariant. */
export async function runScenario(seed: number) {
  const [plan] = await fc.sample(fc.noBias(anyPlan), { seed, numRuns: 1 })
  const group = await openGroup([...plan.order, 'bucket'], {
    mixed: { versions: plan.mixedVersions },
  })
  const scenario = new Scenario(group, plan.mixedVersions)
  await group.run(scenario.warmUp())
  for (const [number, round] of plan.rounds.entries()) await scenario.play(number, round)
  return scenario.violations.map((violation) => ({ seed, ...violation }))
}

const isFailure = (response) => response === 'unavailable' || response === 'withheld'
const versionsOf = (shape) => [...new Set(Object.values(SHAPES[shape]).flat()), UNPUBLISHED]

class Scenario {
  readonly violations = []
  readonly #group
  readonly #mixedVersions
  /** The server whose bytes builds have got for the impostor of this round. */
  #supplier
  #maySkipCentral = false
  #number = -1
  #situation = 'start'

  constructor(group, mixedVersions) {
    this.#group = group
    this.#mixedVersions = mixedVersions
  }

  async warmUp() {
    for (const server of SERVERS) await this.#checkInUse(server)
  }

  async play(number, round) {
    const { clock, standIns, network, run } = this.#group
    this.#number = number
    this.#supplier = undefined
    const isLongOutage = round.fault in OUTAGES && round.durationMs > 3_000
    this.#maySkipCentral =
      round.server === 'central' && (isLongOutage || ['limit', 'page'].includes(round.fault))
    this.#situation = `${round.fault} at ${round.server} for ${round.durationMs} ms`
    for (const [shape, servers] of Object.entries(SHAPES)) {
      for (const [server, versions] of Object.entries(servers)) {
        for (const version of versions) {
          const options = version === YOUNG ? { timeMs: TODAY_MS } : {}
          standIns.publish(server, this.#library(shape), version, options)
        }
      }
    }
    await run(
      Promise.all([this.#disturb(round), ...round.requests.map((it) => this.#send(round, it))]),
    )
    // Rate limits end, and all copies of metadata expire.
    await clock.advance(2 * 60 * 60_000)
    this.#situation = `after ${this.#situation}`
    await run(Promise.all(Object.keys(SHAPES).map((shape) => this.#checkLibrary(shape))))
    await run(this.#checkMovedLibrary())
    for (const { server, path } of network.requests.splice(0)) {
      if (server === 'central' && path.startsWith('org/denied/')) this.#report('rules', path)
    }
  }

  async #disturb({ server, fault, durationMs }) {
    const { clock, network } = this.#group
    const respond = OUTAGES[fault] ?? REJECTIONS[fault]
    network.faults.set(server, (path) => respond?.(path, this.#number))
    await clock.sleep(durationMs)
    network.faults.clear()
    if (!(fault in OUTAGES)) return
    await clock.sleep(15_000)
    await this.#checkInUse(server)
  }

  async #checkInUse(server) {
    const library = this.#library(`new-${server}`)
    const version = server === 'snapshots' ? '1-SNAPSHOT' : '1'
    this.#group.standIns.publish(server, library, version)
    const response = await this.#group.pom(library, version, server)
    if (response !== server) this.#report('recovery', `${library}: ${response}`)
  }

  async #send({ fault, durationMs }, { shape, choice, percent }) {
    await this.#group.clock.sleep((durationMs * percent) / 100)
    const mayFail = fault in REJECTIONS || (fault in OUTAGES && durationMs > 3_000)
    const versions = versionsOf(shape)
    const version = versions[choice % (versions.length + 1)]
    if (version !== undefined) return this.#checkFile(shape, version, mayFail)
    const listed = await this.#group.versions(this.#library(shape))
    const problem = `${this.#library(shape)} lists [${listed}]`
    if (isFailure(listed)) {
      if (!mayFail) this.#report('available', problem)
      return
    }
    // SNAPSHOTs may be left out while their upstream fails, but never all versions.
    const served = this.#served(shape)
    const releases = served.filter((it) => !it.endsWith('SNAPSHOT'))
    const needed = releases.length > 0 ? releases : served
    if (!needed.every((it) => listed.includes(it))) this.#report('failure', problem)
  }

  /** The model: the server whose file a build gets, or the refusal. */
  #expected(shape, version) {
    const [server] = Object.entries(SHAPES[shape]).find(([, all]) => all.includes(version)) ?? []
    if (server === undefined || shape === 'denied') return 'not-found'
    if (version === YOUNG) return 'blocked'
    const isMixedSnapshot = server === 'mixed' && version.endsWith('SNAPSHOT')
    return isMixedSnapshot && this.#mixedVersions === 'release' ? 'not-found' : server
  }

  #served(shape) {
    return versionsOf(shape).filter((version) => SERVERS.includes(this.#expected(shape, version)))
  }

  async #checkFile(shape, version, mayFail) {
    const response = await this.#group.pom(this.#library(shape), version)
    let expected = this.#expected(shape, version)
    if (shape === 'impostor' && expected === 'central' && SERVERS.includes(response)) {
      this.#supplier ??= this.#maySkipCentral ? response : expected
      expected = this.#supplier
    }
    if (response === expected || (mayFail && isFailure(response))) return
    const problem = `${this.#library(shape)}:${version} is ${response}, not ${expected}`
    if (isFailure(response)) this.#report('available', problem)
    else if (SERVERS.includes(response) && !SERVERS.includes(expected))
      this.#report('rules', problem)
    else this.#report('failure', problem)
  }

  async #checkLibrary(shape) {
    const library = this.#library(shape)
    await this.#checkList(library, this.#served(shape))
    for (const version of versionsOf(shape).toReversed()) {
      await this.#checkFile(shape, version, false)
      await this.#checkList(library, this.#served(shape))
    }
    const forbidden = { denied: '1.0', young: YOUNG }[shape]
    for (const route of forbidden ? ['portal', 'central'] : []) {
      const isListed = (await this.#group.versions(library, route)).includes(forbidden)
      const isServed = SERVERS.includes(await this.#group.pom(library, forbidden, route))
      if (isListed || isServed) this.#report('rules', `${route} has ${library}:${forbidden}`)
    }
  }

  /** Resolves a range as Maven does, over a library whose releases are on two servers. */
  async #checkMovedLibrary() {
    const library = this.#library('moved')
    const homes = Object.entries({ '1.0': 'central', '2.0': 'bucket' })
    for (const [version, server] of homes) this.#group.standIns.publish(server, library, version)
    await this.#checkList(library, ['1.0', '2.0'])
    for (const [version, server] of homes) {
      const response = await this.#group.pom(library, version)
      if (response !== server) this.#report('lists', `${library}:${version} is ${response}`)
    }
  }

  async #checkList(library, expected) {
    const listed = await this.#group.versions(library)
    if (String(listed) === String(expected)) return
    this.#report('lists', `${library} lists [${listed}], not [${expected}]`)
  }

  #library(shape) {
    return `${shape === 'denied' ? DENIED_GROUP : 'org.lib'}:${shape}-r${this.#number}`
  }

  #report(invariant, problem) {
    this.violations.push({ invariant, problem: `${this.#situation}: ${problem}` })
  }
}

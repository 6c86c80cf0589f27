/**
 * `npm run bench -- upgrades`: scores `aether diff --from-used` against a JVM, on class paths that
 * Maven has resolved. `--unseen` takes the drawn upgrades, and `--draw <seed>` draws others.
 * `--boot` scores upgrades of Spring Boot instead of single libraries.
 * Exit code 1 when a bar is missed, 2 when the machine lacks something.
 */
import { readFileSync } from 'node:fs'
import { basename } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { libraryOf } from '../../../src/api-types/upgrades-text.ts'
import { savedToken } from '../../../src/cli/session/kept-tokens.ts'
import { compareVersions } from '../../../src/maven/model/version.ts'
import { run } from '../../maven/compare/fixture.ts'
import { deployReleases } from '../../maven/compare/money.ts'
import { jarOf } from '../../support/fixture/jar.ts'
import { LAUNCHER, startAether } from './aether.ts'
import { FLAGS, type Outcome, type Running, runBench } from './bench.ts'
import { describeMachine } from './machine.ts'
import { table, verdict } from './report.ts'
import { bootPairOf, drawBootPairs, KNOWN_BOOT_PAIRS, UNSEEN_BOOT_PAIRS } from './upgrades-boot.ts'
import { CRASHES, KNOWN_APPLICATIONS, KNOWN_UPGRADES } from './upgrades-known.ts'
import * as projects from './upgrades-projects.ts'
import { UNSEEN_APPLICATIONS, UNSEEN_UPGRADES } from './upgrades-unseen.ts'

const options = {
  ...FLAGS,
  boot: { type: 'boolean' },
  unseen: { type: 'boolean' },
  draw: { type: 'string' },
}
const { values: flags } = parseArgs({ options })
const APPLICATIONS = flags.unseen || flags.draw ? UNSEEN_APPLICATIONS : KNOWN_APPLICATIONS
const UPGRADES = flags.unseen ? UNSEEN_UPGRADES : KNOWN_UPGRADES

const DRAWN_UPGRADES = 20
const FALSE_ALARM_SHARE_MAX = 0.2

const RELEASE = /^\d{1,3}(?:\.\d+)*(?:\.Final|\.RELEASE|-jre|-GA|\.v\d+)?$/
const nameOf = (application) => `com.acme:${application.name}:1`
const versionOf = (name) => name.split(':')[2]

process.exitCode = await runBench({
  flags,
  packages: { mvn: 'maven', javac: 'default-jdk-headless' },
  machine: describeMachine,
  measure,
})

async function measure(scratch: string, running: Running): Promise<Outcome> {
  const all = (await (flags.boot ? bootPairs() : libraryPairs())).map((pair) => {
    return { ...pair, upgraded: { ...pair.application, forced: [pair.upgrade] } }
  })
  await projects.resolveAll(all.flatMap(({ application, upgraded }) => [application, upgraded]))
  const pairs = all.filter(({ upgraded }) => projects.isResolved(upgraded))
  const byName = new Map(pairs.map(({ application }) => [application.name, application]))
  const aether = await startFilledNode([...byName.values()], scratch, running)
  const results = {}
  for (const pair of pairs) {
    const { upgrade, application, upgraded } = pair
    const only = pairs.filter((it) => it.upgrade === upgrade).map((it) => nameOf(it.application))
    results[upgrade] ??= (
      await aether('diff', upgrade, '--from-used', '--only', only.join())
    ).dependents
    const found = results[upgrade]?.releases.find((it) => it.dependent === nameOf(application))
    pair.answer = found?.answer ?? 'not listed'
    pair.advised = found?.advice && withAdvice(upgraded, found.advice)
    pair.outcome = await projects.outcomeOf(application, upgraded)
    console.log(`${upgrade} in ${application.name}: ${pair.answer}, ${pair.outcome.kind}`)
  }
  const advised = pairs.filter((pair) => pair.advised)
  await projects.resolveAll(advised.map((pair) => pair.advised))
  for (const pair of advised) pair.cure = await projects.outcomeOf(pair.application, pair.advised)
  return { ...score(pairs), report: { pairs, results } }
}

async function libraryPairs() {
  await projects.resolveAll(APPLICATIONS)
  const upgrades = flags.draw ? await draw(flags.draw) : UPGRADES
  console.log(upgrades.join('\n'))
  return upgrades.flatMap((upgrade) =>
    APPLICATIONS.filter((it) => isBehind(it, upgrade)).map((application) => ({
      upgrade,
      application,
    })),
  )
}

async function bootPairs() {
  const listed = flags.unseen ? UNSEEN_BOOT_PAIRS : KNOWN_BOOT_PAIRS
  const pairs = flags.draw ? await drawBootPairs(flags.draw) : listed
  console.log(pairs.join('\n'))
  return pairs.map(bootPairOf)
}

function isBehind(application, upgrade: string): boolean {
  const names = projects.librariesOf(application).concat(application.parent ?? [])
  const used = names.find((name) => libraryOf(name) === libraryOf(upgrade))
  return used !== undefined && compareVersions(versionOf(used), versionOf(upgrade)) < 0
}

function withAdvice(upgraded, { changes }) {
  const gavOf = ({ library, to }) => `${library}:${to}`
  const added = changes.filter(({ from }) => from === undefined)
  return {
    ...upgraded,
    needs: upgraded.needs.concat(added.map(gavOf)),
    forced: upgraded.forced.concat(changes.map(gavOf)),
  }
}

/** Draws distinct libraries from the class paths, and any later release of each. */
async function draw(seed: string): Promise<string[]> {
  const shuffled = (names) => projects.shuffled(names, seed)
  const drawn = new Map<string, string>()
  for (const used of shuffled(APPLICATIONS.flatMap(projects.librariesOf))) {
    const library = libraryOf(used)
    if (drawn.size === DRAWN_UPGRADES || drawn.has(library)) continue
    const later = (await projects.publishedVersions(library)).filter(
      (version) => RELEASE.test(version) && compareVersions(version, versionOf(used)) > 0,
    )
    if (later.length > 0) drawn.set(library, shuffled(later.map((it) => `${library}:${it}`))[0])
  }
  return [...drawn.values()]
}

/** Starts a node that has the applications and their current libraries. Returns its command. */
async function startFilledNode(applications, scratch: string, running: Running) {
  // A node keeps its administrator's token there.
  process.env['XDG_CONFIG_HOME'] = scratch
  const upstream = await projects.startUpstream()
  running.push(upstream)
  const node = await startAether({ directory: scratch, core: 'any' })
  const token = savedToken(node.origin, process.env)
  const env = { ...process.env, AETHER_SERVER: node.origin, AETHER_TOKEN: token }
  const aether = async (...args) => {
    const command = [LAUNCHER, '--json', ...args]
    return JSON.parse((await run(process.execPath, command, { env, maxBuffer: 64e6 })).stdout)
  }
  await aether('repo', 'add', 'central', '--url', upstream.url)
  await projects.resolveThrough(`${node.origin}/repository/public`, applications, scratch)
  for (const application of applications) {
    const files = { '.jar': await build(application), '.pom': projects.pomOf(application) }
    await deployReleases(node.origin, token, { [nameOf(application)]: files })
  }
  while ((await aether('affected', 'g:a')).coverage.notIndexed > 0) await sleep(3_000)
  return aether
}

/** Builds a fat jar for an application with Spring Boot's parent, and otherwise a thin jar. */
async function build(application) {
  const classes = await projects.compileMain(application)
  const { kind, detail } = await projects.outcomeOf(application)
  if (kind !== 'runs') throw new Error(`${application.name} fails before any upgrade: ${detail}`)
  if (application.parent === undefined) return jarOf([], classes)
  const own = classes.map(([path, bytes]) => [`BOOT-INF/classes/${path}`, bytes])
  const jars = projects.classPathOf(application)
  return jarOf([], own.concat(jars.map((it) => [`BOOT-INF/lib/${basename(it)}`, readFileSync(it)])))
}

function score(pairs) {
  const failsGate = ({ answer }) => answer !== 'links' && answer !== 'not listed'
  const isUnchecked = ({ answer }) => answer === 'not-checked'
  const isAlarm = (pair) => failsGate(pair) && !isUnchecked(pair)
  const having = (kind) => pairs.filter(({ outcome }) => outcome.kind === kind)
  const runs = having('runs')
  const crashes = pairs.filter((it) => CRASHES[it.application.name] === it.upgrade)
  const isCured = ({ outcome, cure }) => outcome.kind !== 'runs' && cure?.kind === 'runs'
  const isSharp = having('linkage error').every(failsGate) && crashes.every(isCured)
  const noise = runs.filter(flags.boot ? isAlarm : failsGate)
  const isQuiet = noise.length <= runs.length * FALSE_ALARM_SHARE_MAX
  const bars = { 'linkage error': verdict(isSharp), 'other error': '', runs: verdict(isQuiet) }
  const totals = Object.entries(bars).map(([kind, bar]) => {
    const all = having(kind)
    const counts = [all, all.filter(isAlarm), all.filter(isUnchecked)].map(
      ({ length }) => `${length}`,
    )
    return [kind, ...counts, bar]
  })
  const short = (name) => name.split(':').slice(1).join(' ')
  const rows = pairs.map(({ upgrade, application, outcome, answer, advised, cure }) => {
    const advice = advised ? `${advised.forced.slice(1).map(short).join(', ')}: ${cure.kind}` : ''
    return [short(upgrade), application.name, outcome.kind, answer, advice]
  })
  const tables = [
    table(['Upgrade', 'Application', 'JVM', 'Aether', 'With its advice'], rows),
    table(['JVM', 'Pairs', 'Alarms', 'Not checked', 'Bar'], totals),
  ]
  return { passed: isSharp && isQuiet, text: tables.join('\n\n') }
}

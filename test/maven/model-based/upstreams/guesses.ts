/** Resolves random dependency graphs through a group of healthy upstreams, with all its rules. */
import * as fc from 'fast-check'
import { parseLayout } from '../../../../src/maven/model/layout.ts'
import { targetsCovering } from '../../../../src/maven/policy/claims/claim-target.ts'
import { recordKeyOf } from '../../../../src/maven/store/partition-key.ts'
import { walkDirectories } from '../../../../src/maven/store/walk.ts'
import { dependsOn, imports, parent } from '../../guessing/pom-parts.ts'
import { DENIED_GROUP, openGroup, PRIVATE_GROUP, TODAY_MS } from './group.ts'
import { filePath, SERVERS } from './stand-ins.ts'

export const GUESS_INVARIANT = 'guesses change no response and nothing stored, and reveal no name'

const HOSTED = 'com.acme:app'
const BLOCKED = 'org.lib:blocked'
const NEVER_REQUESTED = [HOSTED, 'com.acme:claimed', `${PRIVATE_GROUP}:lib`, BLOCKED]
const DENIED = `${DENIED_GROUP}:lib`
const EXCLUSIVE = 'com.vendor:lib'
const PUBLIC = Array.from({ length: 16 }, (_, at) => `org.lib${at % 6}:lib${at}`)
const LIBRARIES = [...PUBLIC, ...NEVER_REQUESTED, DENIED, EXCLUSIVE]
const RELEASE_SERVERS = SERVERS.filter((it) => it !== 'snapshots')

const anyLibrary = fc.constantFrom(...LIBRARIES)

const anyPlan = fc.record({
  members: fc.shuffledSubarray(SERVERS, { minLength: SERVERS.length }),
  published: fc.uniqueArray(
    fc.record({
      server: fc.constantFrom(...RELEASE_SERVERS),
      library: anyLibrary,
      /** The parent, a BOM, and the dependencies. */
      names: fc.uniqueArray(anyLibrary, { minLength: 3, maxLength: 6 }),
      timeMs: fc.constantFrom(undefined, undefined, undefined, TODAY_MS),
    }),
    { minLength: 50, maxLength: 70, selector: (it) => `${it.server} ${it.library}` },
  ),
  builds: fc.array(
    fc.record({
      from: fc.constantFrom('public', 'public', 'public', ...RELEASE_SERVERS),
      root: fc.constantFrom(...PUBLIC),
      pomCount: fc.integer({ min: 1, max: 6 }),
      /** A guess is then in flight, held, or expired. */
      pauseMs: fc.constantFrom(0, 0, 500, 500, 5 * 60_000),
    }),
    { minLength: 8, maxLength: 12 },
  ),
})

export async function runBuilds(seed: number, prefetch: 'on' | 'off') {
  const [{ members, published, builds }] = await fc.sample(fc.noBias(anyPlan), { seed, numRuns: 1 })
  const settings = Object.fromEntries(SERVERS.map((name) => [name, { prefetch }]))
  settings.vendor.exclusive = ['com.vendor']
  const group = await openGroup(['r', ...members], settings)
  const { standIns, platform, network, clock, run } = group
  for (const { server, library, names, timeMs } of published) {
    const body = parent(names[0]) + imports(names[1]) + dependsOn(...names.slice(2))
    standIns.publish(server, library, '1', { body, timeMs })
  }
  const ownPom = `<project><name>own</name>${dependsOn('org.unheard:of')}</project>`
  await platform.put(filePath(HOSTED, '1'), ownPom)
  group.core().blocks.use([{ target: BLOCKED, reason: 'malware' }])
  // S3's 403 counts as "not found" only once it has served a file.
  standIns.publish('bucket', 'org.known:known', '1')
  await run(group.pom('org.known:known', '1', 'bucket'))

  const responses = []
  for (const { from, root, pomCount, pauseMs } of builds) {
    const wanted = [root]
    for (let count = 0; count < pomCount && wanted.length > 0; count++) {
      const library = wanted.shift()
      const server = await run(group.pom(library, '1', from, undefined, 'maven'))
      responses.push(`${from} ${library} ${server}`)
      const pom = published.find((it) => it.server === server && it.library === library)
      wanted.push(...(pom?.names ?? []))
      await clock.advance(pauseMs)
    }
    responses.push(`${from} ${root} jar ${await run(group.has(root, '1', '.jar', from))}`)
  }
  await run(clock.sleep(2_000))
  const events = platform.events.map(({ action, target }) => ({ action, target }))
  const { guesses } = network
  return {
    observed: { responses, events, state: await stateOf(group.core()) },
    guesses,
    forbiddenGuesses: guesses.filter((guess) => !mayBeGuessed(guess, published, network.requests)),
  }
}

/** Reports whether the rules allow the name, and a POM that this server was asked for has it. */
function mayBeGuessed({ server, path }, published, requests): boolean {
  const pomPath = path.replace(/\.(?:pom|jar)(?:\.sha1)?$/, '.pom')
  const library = LIBRARIES.find((it) => pomPath === filePath(it, '1'))
  if (NEVER_REQUESTED.includes(library)) return false
  if (library === DENIED && server === 'central') return false
  if (library === EXCLUSIVE && server !== 'vendor') return false
  const paths = requests.filter((it) => it.server === server).map((it) => it.path)
  const earlier = paths.slice(0, paths.lastIndexOf(path))
  return published.some(
    (it) =>
      it.server === server &&
      (path.includes('.jar') ? it.library === library : it.names.includes(library)) &&
      earlier.includes(filePath(it.library, '1')),
  )
}

/** Returns the records, directories, cached 404s and claims, without their times. */
async function stateOf({ repositories, store, tree, proxies, claims }) {
  const layouts = LIBRARIES.flatMap((library) =>
    ['.pom', '.jar'].map((ending) => parseLayout(filePath(library, '1', ending))),
  )
  const state = {}
  for (const proxy of repositories.proxies()) {
    state[proxy.name] = await Array.fromAsync(walkDirectories(tree, proxy.name, ''))
    for (const layout of layouts) {
      const record = (await store.file(recordKeyOf(proxy.name, layout))).value?.record
      state[`${proxy.name}/${layout.path}`] = record
        ? { ...record, timeMs: 0, origin: { ...record.origin, checkedMs: 0 } }
        : proxies.copies.lastResponse(proxy, layout)
    }
  }
  for (const layout of layouts) {
    state[layout.path] = (await claims.find(targetsCovering(layout))).value.map((it) => it.target)
  }
  return state
}

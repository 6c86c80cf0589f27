/** Sends random downloads to a group of healthy upstreams, and then observes what it serves. */
import * as fc from 'fast-check'
import { openGroup } from './group.ts'
import { SERVERS } from './stand-ins.ts'

export const ORDER_INVARIANT =
  'what a group of healthy open upstreams serves does not depend on earlier downloads'

const LIBRARIES = ['org.lib:a', 'org.lib:b', 'com.vendor:c']
const VERSIONS = ['1.0', '1.1', '2.0-rc1', '2.0']
const ENDINGS = ['.pom', '.jar', '-sources.jar']
const RELEASE_SERVERS = SERVERS.filter((it) => it !== 'snapshots')

/** Immediately, after the negative cache has expired, and after version lists have expired. */
const PAUSES_MS = [0, 0, 11 * 60_000, 2 * 60 * 60_000]

const anyPlan = fc.record({
  members: fc.shuffledSubarray(SERVERS, { minLength: SERVERS.length }),
  published: fc.uniqueArray(
    fc.record({
      server: fc.constantFrom(...RELEASE_SERVERS),
      library: fc.constantFrom(...LIBRARIES),
      version: fc.constantFrom(...VERSIONS),
      endings: fc.subarray(ENDINGS, { minLength: 1 }),
    }),
    { minLength: 8, maxLength: 14, selector: (it) => `${it.server} ${it.library} ${it.version}` },
  ),
  history: fc.array(
    fc.record({
      from: fc.constantFrom('public', 'public', 'public', ...SERVERS),
      library: fc.constantFrom(...LIBRARIES),
      version: fc.constantFrom(undefined, ...VERSIONS),
      ending: fc.constantFrom(...ENDINGS),
      pauseMs: fc.constantFrom(...PAUSES_MS),
    }),
    { minLength: 15, maxLength: 30 },
  ),
})

/** Returns the served versions and files, and the model's: all that any upstream has. */
export async function runDownloadOrder(seed: number) {
  const [{ members, published, history }] = await fc.sample(fc.noBias(anyPlan), {
    seed,
    numRuns: 1,
  })
  const group = await openGroup(members)
  for (const { server, library, version, endings } of published) {
    group.standIns.publish(server, library, version, { endings })
  }
  // S3's 403 counts as "not found" only once it has served a file.
  group.standIns.publish('bucket', 'org.known:known', '1')
  await group.run(group.pom('org.known:known', '1', 'bucket'))
  for (const { from, library, version, ending, pauseMs } of history) {
    await group.run(
      version ? group.has(library, version, ending, from) : group.versions(library, from),
    )
    await group.clock.advance(pauseMs)
  }
  const served = []
  const expected = []
  for (const library of LIBRARIES) {
    const own = published.filter((it) => it.library === library)
    const versions = VERSIONS.filter((version) => own.some((it) => it.version === version))
    expected.push(`${library} lists ${versions.sort()}`)
    const listed = await group.run(group.versions(library))
    served.push(`${library} lists ${[listed].flat().sort()}`)
    for (const version of VERSIONS) {
      for (const ending of ENDINGS) {
        const exists = own.some((it) => it.version === version && it.endings.includes(ending))
        const name = `${library}:${version}${ending}`
        expected.push(`${name} ${exists || 'not-found'}`)
        served.push(`${name} ${await group.run(group.has(library, version, ending))}`)
      }
    }
  }
  return { served, expected }
}

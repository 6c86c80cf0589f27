/** Seeded sequences of what happens to a repository group: deploys, downloads and outages. */
import * as fc from 'fast-check'

/** The group's proxies, in order. They follow its hosted members `releases` and `snapshots`. */
export const PROXIES = [
  { name: 'central', hasSnapshots: false, hasCredentials: false },
  { name: 'vendor', hasSnapshots: true, hasCredentials: false },
  { name: 'partner', hasSnapshots: false, hasCredentials: true },
  { name: 'mirror', hasSnapshots: true, hasCredentials: false },
]

export const OUTAGES = ['500', '503', '429', 'reset']
export const DENIALS = ['401', '403']
export const WRONG_CHECKSUMS = 'wrong-checksums'

const LIBRARIES = ['org.lib:core', 'org.lib:extra']
/** Deployed by the company, and also published upstream. */
const OWN = ['com.acme:app', 'org.patched:lib']
const RELEASES = ['1.0', '1.1-rc1', '1.1', '1.1-ccs']
export const SNAPSHOT = '2.0-SNAPSHOT'
const FILE_SETS = [['pom', 'jar'], ['pom', 'jar', 'sources'], ['pom', 'jar'], ['pom']]

/** Upstreams have this many versions before the first request. */
const PUBLISHED_AT_START = 12
const STEPS = 80

const oneOf = (values) => fc.constantFrom(...values)
const weighted = (...entries) =>
  fc.oneof(...entries.map(([weight, arbitrary]) => ({ weight, arbitrary })))
const record = (kind, fields) => fc.record({ kind: fc.constant(kind), ...fields })

const upstream = oneOf(PROXIES.map(({ name }) => name))
const artifact = weighted([3, oneOf(LIBRARIES)], [1, oneOf(OWN)])
const version = oneOf([...RELEASES, SNAPSHOT])
const publish = record('publish', { upstream, artifact, version, files: oneOf(FILE_SETS) })
const state = weighted([4, oneOf(OUTAGES)], [1, oneOf(DENIALS)], [1, fc.constant(WRONG_CHECKSUMS)])

const step = weighted(
  [3, publish],
  [2, record('deploy', { artifact: oneOf(OWN), version, isRebuilt: fc.boolean() })],
  [2, record('fail', { upstream, state })],
  [2, record('recover', {})],
  [3, record('download', { artifact, version: oneOf(RELEASES), file: oneOf(['pom', 'jar']) })],
  [10, record('download', { known: fc.nat(), file: oneOf(['pom', 'jar', 'jar', 'sources']) })],
  [4, record('versions', { artifact })],
  [2, record('snapshot', { artifact, version: fc.constant(SNAPSHOT) })],
)

export async function sequenceOf(seed: number) {
  const drawn = [
    ...(await fc.sample(fc.noBias(publish), { seed, numRuns: PUBLISHED_AT_START })),
    ...(await fc.sample(fc.noBias(step), { seed: -seed, numRuns: STEPS })),
  ]
  const existing = []
  const steps = drawn.map(({ known, ...drawnStep }, index) => {
    if (known !== undefined) return { ...drawnStep, ...existing[known % existing.length] }
    if (drawnStep.kind !== 'publish' && drawnStep.kind !== 'deploy') return drawnStep
    const { artifact, version } = drawnStep
    // Later builds of a SNAPSHOT have higher numbers, wherever they are published.
    const coordinates = { artifact, version, ...(version === SNAPSHOT && { build: index + 1 }) }
    existing.push(coordinates)
    return { ...drawnStep, ...coordinates }
  })
  // Every third sequence begins as an installation does whose partner has no `exclusive` list yet.
  return steps.toSpliced(seed % 3 === 0 ? STEPS - 10 : 0, 0, { kind: 'set-exclusive' })
}

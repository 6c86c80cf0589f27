/** The intended differences between Aether and Nexus. Each is a row of the migration page. */
import { isDeepStrictEqual } from 'node:util'
import { pathOf, snapshotPathOf, versionsPathOf } from './content.ts'
import { DENIALS, OUTAGES, PROXIES, SNAPSHOT, WRONG_CHECKSUMS } from './steps.ts'
import { Upstreams } from './upstreams.ts'

/** Each function says whether its row explains the response of Aether to a request. */
export const DIFFERENCES = {
  'A release is deployed again': ({ step, nexus, aether, deployed }) => {
    const first = deployed.find(({ version }) => version === step.version)
    if (step.kind !== 'deploy' || first === undefined || nexus.status !== 400) return false
    return aether.status === (first.isRebuilt === step.isRebuilt ? 201 : 409)
  },

  'An upstream has versions of a hosted artifact': ({ step, aether, deployed }) =>
    deployed.length > 0 && isDeepStrictEqual(aether, hostedResponse(step, deployed)),

  'An earlier member gets a file that is already cached': ({ nexus, aether, cachedSource }) =>
    nexus.status === 200 && cachedSource !== undefined && aether.source === cachedSource,

  "A release proxy's upstream lists a SNAPSHOT": (situation) => {
    const { step, nexus, aether, hasFetchableSnapshot, hasOutage } = situation
    if (step.kind !== 'versions' || nexus.status !== 200 || hasFetchableSnapshot) return false
    const versions = nexus.versions.filter((version) => !isSnapshot({ version }))
    return isDeepStrictEqual(
      aether,
      versions.length > 0 ? { status: 200, versions } : { status: hasOutage ? 503 : 404 },
    )
  },

  'A proxy with credentials or an in-house upstream has supplied the artifact': (situation) => {
    const { step, nexus, aether, isKept, finalMember, hasOutage } = situation
    if (!isKept || nexus.status !== 200) return false
    if (aether.status !== 200) return aether.status === (hasOutage ? 503 : 404) && !finalMember
    if (step.kind === 'download') return aether.source === finalMember?.name
    if (step.kind === 'snapshot') return aether.build < nexus.build
    return aether.versions.every((version) => nexus.versions.includes(version))
  },

  'An upstream responds with 401 or 403': ({ aether, finalMember, hasOutage }) => {
    const isDenied = DENIALS.includes(finalMember?.state)
    const mayBeBanned = finalMember?.state === '403' && !finalMember.hasCredentials
    if (aether.status === 503) return mayBeBanned || (isDenied && hasOutage)
    return aether.status === 403 && isDenied
  },

  "A file does not match the upstream's checksum": ({ aether, finalMember }) =>
    aether.status === 503 && finalMember?.state === WRONG_CHECKSUMS,

  "An upstream with credentials, or the artifact's in-house upstream, is down": ({
    aether,
    finalMember,
  }) => aether.status === 503 && OUTAGES.includes(finalMember?.state),

  'An upstream is down, and no other member has the file': (situation) => {
    const { step, nexus, aether, isAnyMemberDown, fetchableVersions } = situation
    if (!isAnyMemberDown) return false
    if (step.kind === 'download' && nexus.status === 200) {
      return aether.status === 503 && isCachedOnlyByNexus(situation)
    }
    if (step.kind !== 'versions' || nexus.status !== 200) {
      return nexus.status === 404 && aether.status === 503
    }
    if (aether.status === 503) return fetchableVersions.every((version) => isSnapshot({ version }))
    // Nexus may have cached a list during a request that Aether had stopped at a denial.
    return (
      aether.status === 200 &&
      fetchableVersions.every((version) => aether.versions.includes(version)) &&
      aether.versions.every((version) => nexus.versions.includes(version))
    )
  },

  'An upstream fails, and a sources jar is missing': (situation) => {
    const { step, aether, isVersionCached, hasOutage, finalMember } = situation
    const isFailing = finalMember === undefined ? hasOutage : finalMember.state !== 'up'
    return step.file === 'sources' && isVersionCached && isFailing && aether.status === 404
  },
}

/** Returns each step at which the responses differ, with the row that explains it, if any. */
export function compare(steps, seenOnNexus, seenOnAether) {
  const history = new History()
  const differences = []
  for (const [index, step] of steps.entries()) {
    const [nexus, aether] = [seenOnNexus[index], seenOnAether[index]]
    if (!isDeepStrictEqual(nexus, aether)) {
      const situation = { step, nexus, aether, ...history.before(step) }
      const row = Object.keys(DIFFERENCES).find((name) => DIFFERENCES[name](situation))
      differences.push({ index, row, ...situation })
    }
    history.add(step, aether)
  }
  return differences
}

/** What the earlier steps have done to the upstreams and to Aether. */
class History {
  readonly #upstreams = new Upstreams()
  readonly #deployed = []
  readonly #downloads = []
  #isExclusiveSet = false

  add(step, aether): void {
    this.#upstreams.apply(step)
    if (step.kind === 'set-exclusive') this.#isExclusiveSet = true
    if (step.kind === 'deploy' && aether.status === 201) this.#deployed.push(step)
    if (aether?.source !== undefined) this.#downloads.push({ ...step, source: aether.source })
  }

  before(step) {
    const isOfArtifact = ({ artifact }) => artifact === step.artifact
    const downloads = this.#downloads.filter(isOfArtifact)
    const isSupplier = ({ name }) => downloads.some(({ source }) => source === name)
    const isKept =
      !this.#isExclusiveSet && PROXIES.some((it) => it.hasCredentials && isSupplier(it))
    const members = PROXIES.filter((proxy) => !isKept || isSupplier(proxy))
      .filter((proxy) => proxy.hasSnapshots || !isSnapshot(step))
      .map((proxy) => ({ ...proxy, state: this.#upstreams.stateOf(proxy.name) }))
    const fetchableVersions = this.#fetchableVersions(step)
    return {
      deployed: this.#deployed.filter(isOfArtifact),
      cachedSource: downloads.find((it) => requestPathOf(it) === requestPathOf(step))?.source,
      isVersionCached: downloads.some(({ version }) => version === step.version),
      fetchableVersions,
      hasFetchableSnapshot: fetchableVersions.includes(SNAPSHOT),
      isAnyMemberDown: PROXIES.some(({ name }) => OUTAGES.includes(this.#upstreams.stateOf(name))),
      isKept,
      hasOutage: members.some(({ state }) => OUTAGES.includes(state)),
      finalMember: members.find((member) => endsSearch(member, step, this.#upstreams)),
    }
  }

  /** Returns the artifact's versions that an upstream lists now, and that its proxy accepts. */
  #fetchableVersions({ artifact }): string[] {
    const isListing = ({ name }) => ['up', WRONG_CHECKSUMS].includes(this.#upstreams.stateOf(name))
    return PROXIES.filter(isListing).flatMap(({ name, hasSnapshots }) =>
      this.#upstreams
        .versionsOf(name, artifact)
        .filter((version) => hasSnapshots || !isSnapshot({ version })),
    )
  }
}

const isSnapshot = ({ version }) => version?.endsWith('-SNAPSHOT') === true

/** Nexus also caches the files that Aether has rejected, for example for a wrong checksum. */
function isCachedOnlyByNexus({ deployed, cachedSource, finalMember }): boolean {
  return deployed.length === 0 && cachedSource === undefined && finalMember === undefined
}

function requestPathOf(step): string {
  if (step.kind === 'versions') return versionsPathOf(step)
  return step.kind === 'snapshot' ? snapshotPathOf(step) : pathOf(step, step.file ?? 'jar')
}

/** Says whether the members after this member are irrelevant for a request. */
function endsSearch({ name, state, hasCredentials }, step, upstreams): boolean {
  if (OUTAGES.includes(state)) return hasCredentials
  if (DENIALS.includes(state)) return true
  return step.kind === 'download' && upstreams.fileOf(name, requestPathOf(step)) !== undefined
}

/** Returns the response of a group that has only its hosted members. */
function hostedResponse(step, deployed) {
  if (step.kind === 'versions') {
    return { status: 200, versions: [...new Set(deployed.map(({ version }) => version))].sort() }
  }
  if (step.kind === 'snapshot') {
    const newest = deployed.findLast(isSnapshot)
    return newest === undefined ? { status: 404 } : { status: 200, build: newest.build }
  }
  const owner = deployed.find(
    ({ version, build }) => version === step.version && build === step.build,
  )
  if (owner === undefined || step.file === 'sources') return { status: 404 }
  return { status: 200, source: owner.isRebuilt ? 'rebuilt' : 'hosted' }
}

/** What metadata, listings and the Nexus API show. */
import { addressOf, PROXY, RELEASES, SNAPSHOT, VERSIONS, versionOf } from '../universe.ts'
import { may } from './access.ts'
import { anyOf, when } from './outcome.ts'
import type { Site, Stored } from './site.ts'
import { isStopped, mayAskUpstream } from './upstream.ts'

export const LIST_RULES = {
  /** The metadata, and the newest jar by the Nexus API, which is the newest that it lists. */
  versions(site: Site, step, answer) {
    const { artifact } = step
    const files = visibleFiles(site, step)
    const isProxied = readableMembers(site, step).includes(PROXY) && mayAskUpstream(site, artifact)
    const isAsked = isProxied && !site.repositories.central.offline
    const isTrusted = (file) => file.by !== undefined || !site.claims.has(artifact)
    const isListed = (version) => {
      if (site.isBlocked({ artifact, version })) return false
      const own = files.filter((file) => file.version === version)
      const isChosen = answer.versions.includes(version)
      if (own.some((file) => site.isBlocked(file))) return isChosen
      if (isAsked && RELEASES.includes(version)) return true
      if (own.some((file) => file.repository !== PROXY && site.isWhole(file))) return true
      // The manual is silent on parts of versions, and on a proxy that asks nobody.
      const isRemembered = !site.claims.has(artifact) && site.fetchedLists.has(artifact)
      return isChosen && (isRemembered || own.some(isTrusted))
    }
    const versions = VERSIONS.filter(isListed)
    const jars = files.filter((file) => file.extension === 'jar' && !site.isBlocked(file))
    const expected = {
      versions,
      latest: versions.at(-1),
      release: versions.findLast((version) => version !== SNAPSHOT),
      newestJar: versions.findLast((version) => jars.some((jar) => jar.version === version)),
    }
    const effect = () => {
      if (isAsked) site.fetchedLists.add(artifact)
    }
    // Without any metadata, a lone jar contradicts nothing.
    const lone = when(versions.length === 0, ...jars.filter(isTrusted))
    const answers = [expected, ...lone.map(({ version }) => ({ ...expected, newestJar: version }))]
    return answers.map((answer) => ({ answer, effect }))
  },

  /** The extensions in the directory of a version. */
  listing(site: Site, step) {
    const files = visibleFiles(site, step).filter((file) => !site.isBlocked(file))
    return anyOf([...new Set(files.map(({ extension }) => extension))].sort())
  },

  /** It may leave out the POM of a blocked jar, and copies of what no upstream is asked for. */
  search(site: Site, step, answer) {
    const isOptional = (file) =>
      site.filesAt(versionOf(file)).some((sibling) => site.isBlocked(sibling)) ||
      (file.repository === PROXY && !mayAskUpstream(site, file.artifact))
    const files = visibleFiles(site, step)
      .filter((file) => !site.isBlocked(file))
      .filter((file) => !isOptional(file) || answer.includes(addressOf(file)))
    return anyOf(files.map(addressOf).sort())
  },
}

function readableMembers(site: Site, step): string[] {
  return site
    .membersOf(step.repository)
    .filter((repository) => may(site, step.by, 'read', { ...step, repository }))
}

function visibleFiles(site: Site, step): Stored[] {
  return readableMembers(site, step)
    .flatMap((repository) => site.filesAt({ ...step, repository }))
    .filter((file) => !isStopped(site, file))
}

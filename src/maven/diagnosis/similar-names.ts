/** Finds what the server has in place of a missing version. */
import type { DiagnosedRequest } from '../../api-types/diagnosis.ts'
import { nearest } from '../../base/nearest.ts'
import { formatGa } from '../model/coordinates.ts'
import type { Facts } from './facts.ts'
import { nearbyVersions } from './nearby-versions.ts'

/** The most characters that a typo adds or drops. */
const LENGTH_DIFFERENCE_MAX = 2

/** Matches the versions of Scala and its platform that sbt appends to an artifactId. */
const SCALA_SUFFIX = /(?:_(?:sjs|native)?\d[\d.]*)+$/

export function isPluginMarker({ artifactId }: DiagnosedRequest): boolean {
  return artifactId.endsWith('.gradle.plugin')
}

export function nearbyOf({ request: { version }, versions }: Facts): readonly string[] {
  const usable = versions.filter(({ blocked }) => !blocked).map((it) => it.version)
  return version === undefined ? [] : nearbyVersions(version, usable)
}

export function describeSimilar(facts: Facts): string | undefined {
  if (facts.versions.length > 0) return describeOtherVersions(facts)
  const similar = similarArtifact(facts) ?? similarGroup(facts)
  return similar && `The server has a similar name: did you mean ${similar}?`
}

function describeOtherVersions(facts: Facts): string | undefined {
  const { version = '' } = facts.request
  const has = (name: string) => facts.versions.some((it) => it.version === name)
  const release = version.replace(/-SNAPSHOT$/, '')
  if (release !== version && has(release)) return `It has the release ${release}.`
  if (has(`${version}-SNAPSHOT`)) return `It has only ${version}-SNAPSHOT, not its release.`
  const nearby = nearbyOf(facts)
  return nearby[0] && `It has other versions, such as ${nearby.join(', ')}.`
}

function similarArtifact({ request, neighbours = [] }: Facts): string | undefined {
  const { artifactId } = request
  const names = neighbours.map(({ name }) => name)
  if (names.includes(artifactId)) return undefined
  const stemOf = (name: string) => name.replace(SCALA_SUFFIX, '')
  return names.find((name) => stemOf(name) === stemOf(artifactId)) ?? typoOf(artifactId, names)
}

/** Finds the artifactId under a groupId that is similar, or that has the very version. */
function similarGroup({ request, namesakes = [] }: Facts): string | undefined {
  const { groupId, artifactId, version } = request
  const namesake = namesakes.find(
    (it) =>
      it.artifactId === artifactId &&
      it.groupId !== groupId &&
      (it.version === version ||
        it.groupId.startsWith(`${groupId}.`) ||
        groupId.startsWith(`${it.groupId}.`) ||
        typoOf(groupId, [it.groupId])),
  )
  return namesake && formatGa(namesake)
}

function typoOf(name: string, names: readonly string[]): string | undefined {
  const isAsLong = (other: string) => Math.abs(other.length - name.length) <= LENGTH_DIFFERENCE_MAX
  return nearest(name, names.filter(isAsLong))
}

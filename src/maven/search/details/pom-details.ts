/**
 * Describes a version's licences and dependencies, using the stored POMs that the caller may read.
 */
import type { Dependency, PomDetails } from '../../../api-types/catalog.ts'
import { ok, type Result } from '../../../base/result.ts'
import type { EffectivePom } from '../../dependencies/effective-poms.ts'
import { isValidGav } from '../../dependencies/pom-source.ts'
import { StoredPoms } from '../../dependencies/stored-poms.ts'
import { artifactDirectoryOf } from '../../model/artifact-ids.ts'
import { formatGav } from '../../model/coordinates.ts'
import type { Refusal } from '../../model/refusal.ts'
import { spdxOf } from '../../model/spdx.ts'
import { baseVersionOf } from '../../model/version.ts'
import type { Scope } from '../../policy/access/scope.ts'
import { blockOnVersion, readVersions } from '../../read/stored-versions.ts'
import type { DetailsParts, FoundVersion } from './artifact-details.ts'

/** Maximum number of dependencies shown, far more than a typical POM has. Each costs a lookup. */
const DEPENDENCIES_MAX = 1_000

/**
 * Maximum number of licences shown. A bundle that lists its components' licences has a few dozen.
 */
const LICENCES_MAX = 100

/** Maximum number of concurrent lookups. Build requests queue behind them. */
const CONCURRENT_LOOKUPS_MAX = 16

/** Maximum length of a shown text, such as a description. Longer text is truncated. */
const PROSE_LENGTH_MAX = 2_000

export async function describePom(
  parts: DetailsParts,
  scope: Scope,
  { artifactDirectory, version }: FoundVersion,
): Promise<Result<PomDetails, Refusal>> {
  const poms = new StoredPoms(parts.store, (each) => scope.placesOf(each).repositories)
  const found = await poms.effective(artifactDirectory, version)
  if (!found.ok) return found
  const pom = found.value
  if (pom === undefined) {
    return ok({
      licenses: [],
      dependencies: [],
      problem: 'This version has no POM on this server.',
    })
  }
  const dependencies: Dependency[] = []
  const remaining = pom.dependencies.slice(0, DEPENDENCIES_MAX)
  while (remaining.length > 0) {
    const lookups = remaining
      .splice(0, CONCURRENT_LOOKUPS_MAX)
      .map((declared) => describeDependency(parts, scope, declared))
    for (const dependency of await Promise.all(lookups)) {
      if (!dependency.ok) return dependency
      dependencies.push(dependency.value)
    }
  }
  // Spring Initializr declares an empty licence, so that the parent's is not inherited.
  const licences = pom.licences.filter(({ name, url }) => name || url)
  return ok({
    name: toShortLine(pom.name),
    description: toShortLine(pom.description),
    url: webUrlOf(pom.url),
    scmUrl: webUrlOf(pom.scmUrl),
    packaging: toShortLine(pom.packaging),
    managesVersions: pom.managed.length + pom.imports.length > 0,
    licenses: licences.slice(0, LICENCES_MAX).map(({ name, url }) => ({
      name: toShortLine(name ?? url) ?? 'unnamed',
      spdx: spdxOf(name, url),
      url: webUrlOf(url),
    })),
    inherited: pom.inherited,
    parent: pom.parent && formatGav(pom.parent),
    dependencies,
    problem: problemOf(pom),
  })
}

async function describeDependency(
  { store, policy }: DetailsParts,
  scope: Scope,
  declared: EffectivePom['dependencies'][number],
): Promise<Result<Dependency, Refusal>> {
  const { groupId, artifactId, version, classifier, type, isOptional } = declared
  const base = baseVersionOf(version)
  const found = isValidGav(declared)
    ? await readVersions(store, scope.placesOf(artifactDirectoryOf(declared)), base)
    : ok(undefined)
  if (!found.ok) return found
  const files = found.value?.get(base) ?? []
  return ok({
    groupId,
    artifactId,
    version: version || undefined,
    scope: declared.scope,
    classifier: classifier || undefined,
    type: type === 'jar' ? undefined : type,
    isOptional: isOptional || undefined,
    isHere: files.length > 0,
    blocked: blockOnVersion(policy, files),
  })
}

function problemOf({ faults, dependencies, licences }: EffectivePom): string | undefined {
  const truncationNote = (all: readonly unknown[], countMax: number, noun: string) =>
    all.length > countMax ? [`only the first ${countMax} ${noun} are shown`] : []
  const clauses = [
    ...truncationNote(dependencies, DEPENDENCIES_MAX, 'dependencies'),
    ...truncationNote(licences, LICENCES_MAX, 'licences'),
    ...faults.map(({ detail }) => detail),
  ]
  if (clauses.length === 0) return undefined
  return toShortLine(`These details are incomplete: ${clauses.join('; ')}.`)
}

function toShortLine(text: string | undefined): string | undefined {
  const line = text?.replace(/\s+/g, ' ').trim()
  if (!line) return undefined
  return line.slice(0, PROSE_LENGTH_MAX).toWellFormed()
}

/** Returns the URL if it is HTTP or HTTPS. A `javascript:` URL in a POM must not become a link. */
function webUrlOf(url: string | undefined): string | undefined {
  return url !== undefined && /^https?:\/\/[^\s{}]{1,2000}$/i.test(url) ? url : undefined
}

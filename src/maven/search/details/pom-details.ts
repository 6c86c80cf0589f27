/** The licences and dependencies of a version, from the POMs that the caller may read here. */
import type { Dependency, PomDetails } from '../../../api-types/catalog.ts'
import { ok, type Result } from '../../../base/result.ts'
import type { EffectivePom } from '../../dependencies/effective-poms.ts'
import { isValidGav } from '../../dependencies/pom-source.ts'
import { StoredPoms } from '../../dependencies/stored-poms.ts'
import { formatGav } from '../../model/coordinates.ts'
import type { Refusal } from '../../model/refusal.ts'
import { spdxOf } from '../../model/spdx.ts'
import { baseVersionOf } from '../../model/version.ts'
import { artifactDirectoryOf, type Scope } from '../../policy/access/scope.ts'
import { blockOnVersion, readVersions } from '../../read/stored-versions.ts'
import type { DetailsParts, FoundVersion } from './artifact-details.ts'

/** More than any real POM has. Each is looked up. */
const DEPENDENCIES_MAX = 1_000

/** The POMs of bundles that list those of all their parts have a few dozen. */
const LICENCES_MAX = 100

/** Builds wait behind no more lookups than these. */
const LOOKUPS_AT_ONCE = 16

/** A name or description is cut to this length. */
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
  const left = pom.dependencies.slice(0, DEPENDENCIES_MAX)
  while (left.length > 0) {
    const lookups = left.splice(0, LOOKUPS_AT_ONCE).map((it) => lookUp(parts, scope, it))
    for (const dependency of await Promise.all(lookups)) {
      if (!dependency.ok) return dependency
      dependencies.push(dependency.value)
    }
  }
  return ok({
    name: proseOf(pom.name),
    description: proseOf(pom.description),
    url: webUrlOf(pom.url),
    scmUrl: webUrlOf(pom.scmUrl),
    packaging: proseOf(pom.packaging),
    managesVersions: pom.managed.length + pom.imports.length > 0,
    licenses: pom.licences.slice(0, LICENCES_MAX).map(({ name, url }) => ({
      name: proseOf(name ?? url) ?? 'unnamed',
      spdx: spdxOf(name, url),
      url: webUrlOf(url),
    })),
    parent: pom.parent && formatGav(pom.parent),
    dependencies,
    problem: problemOf(pom),
  })
}

async function lookUp(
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
  const cut = (all: readonly unknown[], countMax: number, what: string) =>
    all.length > countMax ? [`only the first ${countMax} ${what} are shown`] : []
  const clauses = [
    ...cut(dependencies, DEPENDENCIES_MAX, 'dependencies'),
    ...cut(licences, LICENCES_MAX, 'licences'),
    ...faults,
  ]
  return clauses.length === 0
    ? undefined
    : proseOf(`These details are incomplete: ${clauses.join('; ')}.`)
}

function proseOf(text: string | undefined): string | undefined {
  return text?.replace(/\s+/g, ' ').trim().slice(0, PROSE_LENGTH_MAX).toWellFormed() || undefined
}

/** A POM may name `javascript:`, which must not become a link. */
function webUrlOf(url: string | undefined): string | undefined {
  return url !== undefined && /^https?:\/\/[^\s{}]{1,2000}$/i.test(url) ? url : undefined
}

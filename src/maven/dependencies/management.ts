/**
 * Builds the dependency management of an effective POM. Each step is shared, so a module whose
 * parents and BOMs yield the same entries as another's gets the same list.
 */
import { formatGav, type Gav } from '../model/coordinates.ts'
import type { DeclaredDependency, DeclaredPom, Profile } from './declared-pom.ts'
import { type Dependency, managementKey } from './dependency.ts'
import { type InheritedPom, mergeBy, REFERENCE_BYTES } from './inheritance.ts'
import type { Interpolation } from './interpolation.ts'
import { sharedResults } from './shared-results.ts'

/** A managed dependency. Inheritance compares its key as written, and imports the interpolated one. */
type Rule = { readonly writtenKey: string; readonly key: string; readonly dependency: Dependency }

/** The management that a POM and its parents declare. */
export type DeclaredManagement = {
  /** Excludes the imports. */
  readonly rules: readonly Rule[]
  readonly imports: readonly Gav[]
}

/** Management that includes the entries of imported BOMs. */
export type Management = {
  readonly rules: readonly Rule[]
  readonly managed: readonly Dependency[]
  /** The total length of the keys, which counts against the budget of an importing POM. */
  readonly keysLength: number
}

export const NO_MANAGEMENT: Management = { rules: [], managed: [], keysLength: 0 }

/** Merges the managed dependencies of a POM and its parents. Those of `profile` replace them. */
export function declareManagement(
  { managed, managedByParents = [] }: InheritedPom,
  interpolation: Interpolation,
  profile?: Profile,
): DeclaredManagement {
  const layers = [managed, ...managedByParents].map((each) => rulesOf(each, interpolation))
  const overrides = rulesOf(profile?.managed ?? [], interpolation)
  const declare = () => {
    const inherited = layers.reduceRight((parent, child) =>
      parent.length === 0 ? child : mergeBy(writtenKeyOf, child, parent),
    )
    const all =
      overrides.length === 0 ? inherited : mergeBy(writtenKeyOf, [...inherited, ...overrides], [])
    return { rules: all.filter((rule) => !isImport(rule)), boms: all.filter(isImport) }
  }
  const { rules, boms } = sharedResults.of(['declared', overrides, ...layers], declare, sizeBytesOf)
  const imports = boms.map(({ dependency }) => interpolation.gav(dependency))
  return { rules, imports: [...new Map(imports.map((each) => [formatGav(each), each])).values()] }
}

/** Appends the entries of `boms`, which are the management of the imports, in their order. */
export function withImports(declared: DeclaredManagement, boms: readonly Management[]): Management {
  const hasImports = declared.imports.length > 0
  const merge = () => {
    const imported = boms.flatMap((bom) => bom.rules)
    const rules = hasImports ? mergeBy(({ key }) => key, declared.rules, imported) : declared.rules
    return {
      rules,
      managed: rules.map(({ dependency }) => dependency),
      keysLength: rules.reduce((sum, { key }) => sum + key.length, 0),
    }
  }
  return sharedResults.of([`imported ${hasImports}`, declared.rules, ...boms], merge, sizeBytesOf)
}

/**
 * Fills in omitted fields from dependency management. Maven does not manage `optional` here
 * (MNG-1577).
 */
export function withManagement(
  dependencies: readonly Dependency[],
  { rules }: Management,
): readonly Dependency[] {
  if (dependencies.length === 0) return dependencies
  const byKey = new Map(dependencies.map((own) => [managementKey(own), [] as Dependency[]]))
  for (const { key, dependency } of rules) byKey.get(key)?.push(dependency)
  return dependencies.map((own) => {
    const all = [own, ...(byKey.get(managementKey(own)) ?? [])]
    const first = (field: 'version' | 'scope' | 'systemPath') =>
      all.find((dependency) => dependency[field])?.[field]
    return {
      ...own,
      version: first('version') ?? '',
      scope: first('scope') ?? 'compile',
      isOptional: own.isOptional ?? false,
      systemPath: first('systemPath') ?? '',
      exclusions: all.find(({ exclusions }) => exclusions.length > 0)?.exclusions ?? [],
    }
  })
}

/** Gives POMs that manage the same, as most versions of a service do, the same list. */
export function withSharedManaged(pom: DeclaredPom): DeclaredPom {
  if (pom.managed.length === 0) return pom
  const text = JSON.stringify(pom.managed)
  // The copy does not keep the POM's whole text in memory.
  const copy = (): DeclaredPom['managed'] => JSON.parse(text)
  return { ...pom, managed: sharedResults.of(['written', text], copy, () => 2 * text.length) }
}

function rulesOf(declared: readonly DeclaredDependency[], interpolation: Interpolation) {
  if (declared.length === 0) return NO_MANAGEMENT.rules
  return interpolation.shared('rules', [declared], () =>
    declared.map((written): Rule => {
      const dependency = interpolation.dependency(written)
      return { writtenKey: managementKey(written), key: managementKey(dependency), dependency }
    }),
  )
}

function writtenKeyOf({ writtenKey }: Rule): string {
  return writtenKey
}

function isImport({ dependency: { scope, type } }: Rule): boolean {
  return scope === 'import' && type === 'pom'
}

function sizeBytesOf({ rules }: Pick<Management, 'rules'>): number {
  return REFERENCE_BYTES * rules.length
}

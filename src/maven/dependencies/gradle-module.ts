/** Parses Gradle module metadata (`.module` files), which Gradle reads instead of the POM. */

import * as z from 'zod/mini'
import { parseJson } from '../../base/json.ts'
import { artifactPath, type Coordinates, type Gav } from '../model/coordinates.ts'
import { readLayout } from '../model/layout.ts'
import { parentOf } from '../model/selector.ts'
import { type Dependency, dependencyOn, type Exclusion } from './dependency.ts'
import { type Need, need, type Role, rangeOf } from './needs.ts'

const ModuleName = { group: z.string(), module: z.string() }

const Text = z.optional(z.string())

const Attributes = z._default(z.record(z.string(), z.unknown()), {})

/** The file that a dependency names explicitly, like a POM's `<classifier>` and `<type>`. */
const Selector = z.object({ artifactSelector: z.object({ classifier: Text, extension: Text }) })

const Capabilities = z._default(z.array(z.object({ name: Text })), [])

const Rejects = z.optional(z.array(z.string()))

const Dependencies = z._default(
  z.array(
    z.object({
      ...ModuleName,
      version: z.optional(
        z.object({ strictly: Text, requires: Text, prefers: Text, rejects: Rejects }),
      ),
      attributes: Attributes,
      requestedCapabilities: Capabilities,
      excludes: z._default(z.array(z.object(ModuleName)), []),
      thirdPartyCompatibility: z.catch(z.optional(Selector), undefined),
    }),
  ),
  [],
)

const GradleModule = z.object({
  component: z.optional(z.object({ module: Text })),
  variants: z._default(
    z.array(
      z.object({
        attributes: Attributes,
        capabilities: Capabilities,
        'available-at': z.optional(z.object({ ...ModuleName, version: z.string() })),
        dependencies: Dependencies,
        dependencyConstraints: Dependencies,
        files: z.catch(z.array(z.object({ url: z.string() })), []),
      }),
    ),
    [],
  ),
})

/**
 * Returns the versions that a `.module` file refers to, or undefined if it cannot be parsed. Some
 * are not in the POM, such as the platform artifacts of a Kotlin library.
 */
export function needsOfModule(bytes: Uint8Array): readonly Need[] | undefined {
  const parsed = GradleModule.safeParse(parseJson(bytes))
  return parsed.data?.variants.flatMap((variant) => {
    const availableAt = variant['available-at']
    return [
      ...(availableAt ? [needOn(availableAt, availableAt.version, 'variant')] : []),
      ...needsIn(variant.dependencies, 'dependency'),
      ...needsIn(variant.dependencyConstraints, 'managed dependency'),
    ]
  })
}

function needsIn(all: z.output<typeof Dependencies>, role: Role): readonly Need[] {
  return all.flatMap((each) => {
    const { strictly, requires, prefers } = each.version ?? {}
    return [strictly, requires, prefers].flatMap((it) => (it ? needOn(each, it, role) : []))
  })
}

function needOn(named: { group: string; module: string }, version: string, role: Role): Need {
  const isTransitive = role !== 'managed dependency'
  return need({ groupId: named.group, artifactId: named.module, version }, role, isTransitive)
}

/** A module's version requirement for a library. `version` is empty if a platform supplies it. */
export type ModuleRequest = Gav & {
  readonly kind: 'dependency' | 'constraint' | 'enforced-platform'
  readonly isStrict: boolean
  readonly exclusions?: readonly Exclusion[]
}

/**
 * Returns the requirements of a `.module` file's JVM runtime variants, or undefined if it cannot be
 * parsed.
 */
export function runtimeRequestsOf(bytes: Uint8Array): readonly ModuleRequest[] | undefined {
  const { data } = GradleModule.safeParse(parseJson(bytes))
  return data?.variants.flatMap((variant): ModuleRequest[] => {
    const { attributes, capabilities, 'available-at': availableAt } = variant
    const usage = String(attributes['org.gradle.usage'] ?? 'java-runtime')
    const isAtRuntime = usage.startsWith('java-runtime')
    // Test fixtures and optional features have capabilities of their own.
    const isMain =
      capabilities.length === 0 || capabilities.some(({ name }) => name === data.component?.module)
    if (!isAtRuntime || !isMain) return []
    if (availableAt !== undefined) {
      const { group: groupId, module: artifactId, version } = availableAt
      return [{ groupId, artifactId, version, kind: 'dependency', isStrict: false }]
    }
    return [
      ...requestsIn(variant.dependencies, 'dependency'),
      ...requestsIn(variant.dependencyConstraints, 'constraint'),
    ]
  })
}

/**
 * Converts dependencies to requirements. Skips plain platforms: the POM imports them as BOMs, so
 * Maven's rules already apply their versions.
 */
function requestsIn(
  all: z.output<typeof Dependencies>,
  kind: ModuleRequest['kind'],
): ModuleRequest[] {
  return all.flatMap(({ group, module, version = {}, attributes, excludes }) => {
    const category = attributes['org.gradle.category']
    if (category === 'platform') return []
    return {
      groupId: group,
      artifactId: module,
      version: version.strictly || version.requires || version.prefers || '',
      kind: category === 'enforced-platform' ? category : kind,
      isStrict: Boolean(version.strictly),
      exclusions: excludes.map((exclude) => ({
        groupId: exclude.group,
        artifactId: exclude.module,
      })),
    }
  })
}

/** `rejects` has the versions and ranges that Gradle must not select. */
export type Constraint = Gav & { readonly rejects?: readonly string[] }

/** `capabilities` names the optional features that are requested instead of the library itself. */
export type ModuleDependency = Dependency &
  Constraint & { readonly capabilities?: readonly string[] }

/** The union of a module's variants for compiling and running on a JVM. */
export type JvmVariants = {
  /** A platform has the type `bom`, and a strict version is a range such as `[1.0]`. */
  readonly dependencies: readonly ModuleDependency[]
  readonly constraints: readonly Constraint[]
  readonly files: readonly Coordinates[]
  /** The requests that apply to the compile class path. */
  readonly api: Pick<JvmVariants, 'dependencies' | 'constraints'>
}

/**
 * Reads the JVM variants of a `.module` file that have a requested capability, or else the main
 * ones. A classifier adds the variants with that file. Returns undefined if the file is malformed.
 */
export function jvmVariantsOf(
  gav: Gav & Partial<ModuleDependency>,
  bytes: Uint8Array,
): JvmVariants | undefined {
  const { data } = GradleModule.safeParse(parseJson(bytes))
  if (data === undefined) return undefined
  const requested = gav.capabilities ?? [gav.artifactId]
  const variants = data.variants.filter(({ attributes, capabilities, files }) => {
    const names = capabilities.length > 0 ? capabilities.map(({ name }) => name) : [gav.artifactId]
    const isRequested =
      requested.some((name) => names.includes(name)) ||
      files.some(({ url }) => gav.classifier && url.endsWith(`-${gav.classifier}.jar`))
    return isRequested && isForJvm(attributes)
  })
  const forCompiling = variants.filter(({ attributes }) =>
    String(attributes['org.gradle.usage']).startsWith('java-api'),
  )
  return {
    ...requestsOfVariants(variants),
    files: variants.flatMap(({ files }) => files.flatMap(({ url }) => fileAt(gav, url) ?? [])),
    api: requestsOfVariants(forCompiling.length > 0 ? forCompiling : variants),
  }
}

function requestsOfVariants(variants: z.output<typeof GradleModule>['variants']) {
  const targets = variants.flatMap((variant) => variant['available-at'] ?? [])
  const dependencies = [
    ...targets.map(({ group, module, version }) =>
      dependencyOn({ groupId: group, artifactId: module, version }),
    ),
    ...variants.flatMap((variant) => variant.dependencies.map(toDependency)),
  ]
  return {
    dependencies,
    constraints: variants.flatMap((variant) => variant.dependencyConstraints.map(toGav)),
  }
}

function isForJvm(attributes: z.output<typeof Attributes>): boolean {
  return (
    String(attributes['org.gradle.usage'] ?? 'java-').startsWith('java-') &&
    (attributes['org.jetbrains.kotlin.platform.type'] ?? 'jvm') === 'jvm' &&
    attributes['org.gradle.jvm.environment'] !== 'android' &&
    attributes['org.gradle.libraryelements'] !== 'aar' &&
    attributes['org.gradle.category'] !== 'documentation'
  )
}

type Declared = z.output<typeof Dependencies>[number]

function toGav({ group, module, version = {} }: Declared): Constraint {
  const { rejects } = version
  const required = version.strictly || version.requires || ''
  const isOpen = required === '' || rangeOf(required) !== undefined
  return {
    groupId: group,
    artifactId: module,
    version: (isOpen && version.prefers) || required,
    ...(rejects && { rejects }),
  }
}

function toDependency(declared: Declared): ModuleDependency {
  const capabilities = declared.requestedCapabilities.flatMap(({ name }) => name ?? [])
  const gav = toGav(declared)
  const selector = declared.thirdPartyCompatibility?.artifactSelector
  const isPlatform = String(declared.attributes['org.gradle.category']).endsWith('platform')
  const isPinned = Boolean(declared.version?.strictly) && rangeOf(gav.version) === undefined
  return {
    ...gav,
    ...dependencyOn(gav),
    ...(capabilities.length > 0 && { capabilities }),
    version: isPinned ? `[${gav.version}]` : gav.version,
    type: isPlatform ? 'bom' : (selector?.extension ?? 'jar'),
    classifier: selector?.classifier ?? '',
    exclusions: declared.excludes.map(({ group, module }) => ({
      groupId: group,
      artifactId: module,
    })),
  }
}

/** Resolves a file's URL within its artifact. Guava's variants point to a sibling version. */
function fileAt(gav: Gav, url: string): Coordinates | undefined {
  const directory = parentOf(artifactPath({ ...gav, extension: 'module' }))
  const path = url.startsWith('../') ? parentOf(directory) + url.slice(2) : `${directory}/${url}`
  const layout = readLayout(path)
  const isOwn = layout.kind === 'artifact' && layout.artifactDirectory === parentOf(directory)
  return isOwn ? layout.coordinates : undefined
}

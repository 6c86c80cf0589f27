/** Parses Gradle module metadata (`.module` files), which Gradle reads instead of the POM. */

import * as z from 'zod/mini'
import { parseJson } from '../../base/json.ts'
import type { Gav } from '../model/coordinates.ts'
import type { Exclusion } from './dependency.ts'
import { type Need, need, type Role } from './needs.ts'

const ModuleName = { group: z.string(), module: z.string() }

const Text = z.optional(z.string())

const Attributes = z._default(z.record(z.string(), z.unknown()), {})

const Dependencies = z._default(
  z.array(
    z.object({
      ...ModuleName,
      version: z.optional(z.object({ strictly: Text, requires: Text, prefers: Text })),
      attributes: Attributes,
      excludes: z._default(z.array(z.object(ModuleName)), []),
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
        capabilities: z._default(z.array(z.object({ name: Text })), []),
        'available-at': z.optional(z.object({ ...ModuleName, version: z.string() })),
        dependencies: Dependencies,
        dependencyConstraints: Dependencies,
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
  return all.flatMap((each) =>
    Object.values(each.version ?? {}).flatMap((version) =>
      version ? needOn(each, version, role) : [],
    ),
  )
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

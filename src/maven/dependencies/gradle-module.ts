/** Gradle's module metadata, which Gradle reads instead of the POM beside it. */

import * as z from 'zod/mini'
import { parseJson } from '../../base/json.ts'
import type { Need } from './needs.ts'

const Named = { group: z.string(), module: z.string() }

const Text = z.optional(z.string())

const Dependencies = z._default(
  z.array(
    z.object({
      ...Named,
      version: z.optional(z.object({ strictly: Text, requires: Text, prefers: Text })),
    }),
  ),
  [],
)

const GradleModule = z.object({
  variants: z._default(
    z.array(
      z.object({
        'available-at': z.optional(z.object({ ...Named, version: z.string() })),
        dependencies: Dependencies,
        dependencyConstraints: Dependencies,
      }),
    ),
    [],
  ),
})

/**
 * What a `.module` file names. Its POM lacks some of that, such as the artifacts for each platform
 * of a Kotlin library. Undefined when it cannot be read.
 */
export function needsOfModule(bytes: Uint8Array): readonly Need[] | undefined {
  const parsed = GradleModule.safeParse(parseJson(bytes))
  return parsed.data?.variants.flatMap((variant) => {
    const elsewhere = variant['available-at']
    return [
      ...(elsewhere ? [need(elsewhere, elsewhere.version, 'variant')] : []),
      ...needsIn(variant.dependencies, 'dependency'),
      ...needsIn(variant.dependencyConstraints, 'managed dependency'),
    ]
  })
}

function needsIn(all: z.output<typeof Dependencies>, role: Need['role']): readonly Need[] {
  return all.flatMap((each) =>
    Object.values(each.version ?? {}).flatMap((version) =>
      version ? need(each, version, role) : [],
    ),
  )
}

function need(named: { group: string; module: string }, version: string, role: Need['role']): Need {
  const isTransitive = role !== 'managed dependency'
  return { groupId: named.group, artifactId: named.module, version, role, isTransitive }
}

/** The admin method of `artifact-repo` that explains a version's dependencies. */
import * as z from 'zod/mini'
import { adminSpec } from '../slice/index.ts'
import { AdvisorySummary } from './advisories.ts'
import type { Infer } from './endpoint.ts'

const Name = z.string().check(z.minLength(1), z.maxLength(1_024))
const Text = z.optional(z.string())

/** The rule that chose a version, and the POM that has the deciding entry, as `g:a:v`. */
const Decision = z.object({
  rule: z.enum(['declared', 'managed', 'range', 'nearest', 'first']),
  pom: z.string(),
})
export type Decision = Infer<typeof Decision>

/** One declaration of a dependency, like a line of `mvn dependency:tree -Dverbose`. */
const TreeEntry = z.object({
  /** 0 for a direct dependency. The parent is the last earlier entry with a lower depth. */
  depth: z.int(),
  groupId: z.string(),
  artifactId: z.string(),
  version: z.string(),
  classifier: Text,
  /** Absent for a jar. */
  type: Text,
  scope: z.string(),
  isOptional: z.optional(z.boolean()),
  /** The declared version, if dependency management has replaced it. */
  managedFrom: Text,
  range: Text,
  /** The declared `g:a:v`, if that was relocated. */
  relocatedFrom: Text,
  /** The version of the entry that builds use instead. The fields below are then absent. */
  omittedFor: Text,
  /** The highest version that a POM asks for, if it is higher than `version`. */
  lowerThan: z.optional(z.object({ version: z.string(), pom: z.string() })),
  /** Present if a POM asks for another version. */
  decidedBy: z.optional(Decision),
  /** Why the dependencies of this entry are unknown. */
  gap: Text,
  /** Whether the version is stored, and the caller may read it. */
  isHere: z.optional(z.boolean()),
  blocked: z.optional(z.object({ target: z.string(), reason: z.string() })),
  /** The open findings. */
  findings: z.optional(z.object({ count: z.int(), worst: AdvisorySummary })),
})
export type TreeEntry = Infer<typeof TreeEntry>

const DependencyTree = z.object({
  /** The entries in depth-first order. */
  entries: z.array(TreeEntry),
  /** Whether Maven 4 built the version, so that its rules were applied. */
  isMaven4: z.optional(z.boolean()),
  /** What could not be read of the version's own POM, its parents and its BOMs. */
  gaps: z.array(z.string()),
})
export type DependencyTree = Infer<typeof DependencyTree>

export const getDependencyTree = adminSpec({
  name: 'dependency-tree',
  description: "Resolve a version's dependency tree from stored POMs, with conflicts and findings",
  right: 'read:somewhere',
  readOnly: true,
  input: z.strictObject({ artifact: Name, version: Name }),
  output: DependencyTree,
})

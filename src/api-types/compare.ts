/** The admin methods of `artifact-repo` that compare two versions of a library. */
import * as z from 'zod/mini'
import { adminSpec } from '../slice/index.ts'
import { Finding } from './advisories.ts'
import { BREAK_KINDS } from './break-kinds.ts'
import { Inventory } from './contents.ts'
import type { Infer } from './endpoint.ts'
import { ArchiveLocation } from './sources.ts'

const Name = z.string().check(z.minLength(1), z.maxLength(1_024))
const OptionalText = z.optional(z.string())

/** A class, or one of its members. */
export const Declaration = z.object({
  /** The binary name, such as `com.acme.Money$Builder`. */
  className: z.string(),
  /** The member as Java declares it, such as `Money plus(long)`. */
  member: OptionalText,
  /** The member's name and JVM descriptor, such as `plus:(J)Lcom/acme/Money;`. */
  memberId: OptionalText,
})
export type Declaration = Infer<typeof Declaration>

export const BreakingChange = z.extend(Declaration, {
  kind: z.enum(BREAK_KINDS),
  /** The new declaration or visibility, or the supertype that was removed. */
  detail: OptionalText,
  /** An unknown supertype that may still supply the member. If set, the change is not certain. */
  unlessInheritedFrom: OptionalText,
})
export type BreakingChange = Infer<typeof BreakingChange>

/** A reference that no longer links. `caller` is the class that contains it. */
export const BrokenReference = z.extend(BreakingChange, { caller: z.string() })
export type BrokenReference = Infer<typeof BrokenReference>

export const CheckedDependent = z.object({
  /** The dependent's latest release, as `g:a:v`. */
  dependent: z.string(),
  /** The version of the library that its POM declares. */
  requires: OptionalText,
  status: z.enum(['affected', 'not-checked', 'unaffected']),
  /** The first 50 of `totalReferences`, certain ones first. */
  references: z.array(BrokenReference),
  totalReferences: z.int(),
  /** Why some or all of the dependent was not checked. */
  problem: OptionalText,
})
export type CheckedDependent = Infer<typeof CheckedDependent>

/** Changes to public and protected declarations. Each list has up to 5,000 entries. */
export const ApiChanges = z.object({
  breaking: z.array(BreakingChange),
  totalBreaking: z.int(),
  /** Changes that depend on an unknown supertype. */
  uncertain: z.array(BreakingChange),
  totalUncertain: z.int(),
  added: z.array(Declaration),
  totalAdded: z.int(),
  /** The Java versions that the classes need, if the new version needs a higher one. */
  java: z.optional(z.object({ from: z.int(), to: z.int() })),
})
export type ApiChanges = Infer<typeof ApiChanges>

/** A direct dependency, with its version and scope on each side that has it. */
export const DependencyChange = z.object({ name: z.string(), from: OptionalText, to: OptionalText })
export type DependencyChange = Infer<typeof DependencyChange>

export const SourceChange = z.object({
  path: z.string(),
  kind: z.enum(['removed', 'changed', 'added']),
})
export type SourceChange = Infer<typeof SourceChange>

/** A comparison. If a part could not be compared, it is absent, and `notChecked` says why. */
export const Comparison = z.object({
  artifact: z.string(),
  /** The old and the new version. A local jar appears under its file name. */
  from: z.string(),
  to: z.string(),
  api: z.optional(ApiChanges),
  /** The direct dependents, affected ones first. Only hosted libraries have this part. */
  dependents: z.optional(
    z.object({ releases: z.array(CheckedDependent), isComplete: z.boolean() }),
  ),
  dependencies: z.optional(z.array(DependencyChange)),
  findings: z.optional(
    z.object({ added: z.array(Finding), removed: z.array(Finding), unchanged: z.int() }),
  ),
  sources: z.optional(
    z.object({
      /** The first 5,000 of `total`. */
      files: z.array(SourceChange),
      total: z.int(),
      /** The sources jar of each stored side, for the method `archive-entry`. */
      from: z.optional(ArchiveLocation),
      to: z.optional(ArchiveLocation),
    }),
  ),
  notChecked: z.array(z.string()),
})
export type Comparison = Infer<typeof Comparison>

export const CompareRequest = z.strictObject({
  artifact: Name,
  /** The old version. The default is the stored release before `to`. */
  from: z.optional(Name),
  /** The new version. The default is the latest stored release. */
  to: z.optional(Name),
  repository: z.optional(Name),
})
export type CompareRequest = Infer<typeof CompareRequest>

export const compareReleases = adminSpec({
  name: 'compare',
  description: 'Compare two versions of group:artifact, and name the dependents that would break',
  right: 'read:somewhere',
  readOnly: true,
  input: CompareRequest,
  output: Comparison,
})

/** A field or method, with the access flags of its class file. */
export const ClassMember = z.object({ name: z.string(), descriptor: z.string(), flags: z.int() })
export type ClassMember = Infer<typeof ClassMember>

/** The declarations of a class file, without code. Class names have slashes. */
export const ClassOutline = z.object({
  name: z.string(),
  /** The flags that the JVM checks. */
  flags: z.int(),
  /** The flags in the source, which differ for a nested class. An anonymous class has none. */
  declaredFlags: z.int(),
  isSealed: z.boolean(),
  java: z.int(),
  superclass: OptionalText,
  interfaces: z.array(z.string()),
  members: z.array(ClassMember),
})
export type ClassOutline = Infer<typeof ClassOutline>

/** The first line of the request body of `compare-jar`. */
export const LocalJarHead = z.object({
  request: CompareRequest,
  /** The side that the jar takes. The other side defaults to the latest stored release. */
  side: z.enum(['from', 'to']),
  inventory: Inventory,
  isMultiRelease: z.boolean(),
})
export type LocalJarHead = Infer<typeof LocalJarHead>

/** A further line of that body: a class, or a source file's size and checksum. */
export const LocalJarLine = z.union([
  z.object({ outline: ClassOutline }),
  z.object({ source: z.string(), sizeBytes: z.int(), crc32: z.int() }),
])
export type LocalJarLine = Infer<typeof LocalJarLine>

export const compareJar = adminSpec({
  name: 'compare-jar',
  description:
    'Compare a version with a jar that is not stored on the server. The request body lists the declarations of the jar as JSON lines',
  right: 'read:somewhere',
  readOnly: true,
  streams: 'request',
  input: z.object({}),
  output: Comparison,
})

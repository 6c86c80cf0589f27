/** The admin methods of `artifact-repo` that compare two versions of a library. */
import * as z from 'zod/mini'
import { adminSpec } from '../slice/index.ts'
import { Finding } from './advisories.ts'
import { BREAK_KINDS } from './break-kinds.ts'
import { Inventory } from './contents.ts'
import type { Infer } from './endpoint.ts'
import { ArchiveLocation } from './sources.ts'
import { ANSWERS } from './upgrade-answers.ts'

const Name = z.string().check(z.minLength(1), z.maxLength(1_024))
const OptionalText = z.optional(z.string())
const Texts = z.array(z.string())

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
  /** The new declaration or visibility, the supertype that was removed, or a conflict. */
  detail: OptionalText,
  /** An unknown supertype that may still supply the member. If set, the change is not certain. */
  unlessInheritedFrom: OptionalText,
})
export type BreakingChange = Infer<typeof BreakingChange>

/** A reference that no longer links. `caller` is the class that contains it. */
export const BrokenReference = z.extend(BreakingChange, {
  caller: z.string(),
  /** The company's library that contains `caller`. Absent for the dependent's own classes. */
  library: OptionalText,
  /** Set if the class path lacks the target, without the upgrade having `removed` it. */
  isMissing: z.optional(z.boolean()),
  /** Set if `caller` is a third party's class that the dependent's own classes use. */
  isCalled: z.optional(z.boolean()),
})
export type BrokenReference = Infer<typeof BrokenReference>

const Answer = z.enum(ANSWERS)
export type Answer = Infer<typeof Answer>

/** Further changes, which were checked together with the upgrade. */
export const Advice = z.object({
  changes: z.array(
    z.object({
      /** A `g:a`. Without `from`, it must be added. */
      library: z.string(),
      from: OptionalText,
      to: z.string(),
      /** The worst open advisory of that version. It is set if no fixed version does as well. */
      advisory: z.optional(Finding.shape.advisory),
    }),
  ),
  /** The answer with these changes, and the libraries whose references still fail. */
  answer: Answer,
  remaining: Texts,
})
export type Advice = Infer<typeof Advice>

export const CheckedDependent = z.object({
  /** A latest release or SNAPSHOT, or the jar of a running application, as `g:a:v`. */
  dependent: z.string(),
  /** Where it runs, as `<blueprint>.<slice>`. */
  running: z.optional(Texts),
  /** The version of the library on its class path. */
  requires: OptionalText,
  /** The dependencies that bring the library, as `g:a:v`. Absent for a direct dependency. */
  via: z.optional(Texts),
  /** Covers its own classes and the company's libraries, but no third-party libraries. */
  status: z.enum(['affected', 'not-checked', 'unaffected']),
  /** Covers the whole class path. */
  answer: Answer,
  advice: z.optional(Advice),
  /** Set if the library's dependencies have changed, and the resulting class path is unknown. */
  hasUnknownDependencies: z.optional(z.boolean()),
  /** The first 50 of `totalReferences`, certain ones first. */
  references: z.array(BrokenReference),
  totalReferences: z.int(),
  /** Why some or all of the dependent was not checked. */
  problem: OptionalText,
})
export type CheckedDependent = Infer<typeof CheckedDependent>

/** A third-party library of some dependents. It never changes their `status`. */
const ThirdPartyLibrary = z.object({
  /** Its `g:a:v`, or the file name of an unidentified jar. */
  library: z.string(),
  dependents: Texts,
})

export const ThirdPartyCaller = z.extend(ThirdPartyLibrary, {
  /** The first 50 of `totalReferences`, certain ones first. */
  references: z.array(BrokenReference),
  totalReferences: z.int(),
})
export type ThirdPartyCaller = Infer<typeof ThirdPartyCaller>

export const UncheckedLibrary = z.extend(ThirdPartyLibrary, { problem: z.string() })
export type UncheckedLibrary = Infer<typeof UncheckedLibrary>

export const CheckedDependents = z.object({
  /** Affected dependents come first. */
  releases: z.array(CheckedDependent),
  isComplete: z.boolean(),
  /** The number of dependents that are left out, because this is no upgrade for them. */
  totalAhead: z.optional(z.int()),
  /**
   * Third-party libraries with references that no longer link, which may be on optional paths, and
   * any library that now needs an absent one. The likeliest crashes come first.
   */
  thirdParty: z.optional(z.array(ThirdPartyCaller)),
  /** Third-party libraries that were not checked, usually because their jars are not stored. */
  uncheckedLibraries: z.optional(z.array(UncheckedLibrary)),
  /** With `fromUsed`, the jars whose references into the library fail before and after. */
  alreadyBroken: z.optional(z.array(ThirdPartyCaller)),
  /** Changed libraries that refer to an absent library, and do without it. They fail no gate. */
  notes: z.optional(z.array(ThirdPartyCaller)),
  /** The command that lets the caller see all dependents. Set only if a change could break one. */
  neededGrant: OptionalText,
})
export type CheckedDependents = Infer<typeof CheckedDependents>

/** Changes to public and protected declarations. Each list has up to 5,000 entries. */
export const ApiChanges = z.object({
  breaking: z.array(BreakingChange),
  totalBreaking: z.int(),
  /** Changes that depend on an unknown supertype. */
  uncertain: z.array(BreakingChange),
  totalUncertain: z.int(),
  added: z.array(Declaration),
  totalAdded: z.int(),
  /** The dependencies, as `g:a:v`, to which classes have moved. These are not removed. */
  moved: z.optional(z.array(z.object({ library: z.string(), classes: z.int() }))),
  /** Set if the new version needs a higher Java. It is breaking, but not in `totalBreaking`. */
  java: z.optional(z.object({ from: z.int(), to: z.int() })),
})
export type ApiChanges = Infer<typeof ApiChanges>

export const Requirement = z.object({
  version: OptionalText,
  scope: OptionalText,
  isOptional: z.boolean(),
})
export type Requirement = Infer<typeof Requirement>

/** A direct or managed dependency, on each side that has it. */
export const DependencyChange = z.object({
  name: z.string(),
  before: z.optional(Requirement),
  after: z.optional(Requirement),
  /** `before` and `after` as text, such as `2.1, runtime`. */
  from: OptionalText,
  to: OptionalText,
})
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
  /** The further libraries of the upgrade, as `g:a:v`. Only `dependents` covers them. */
  with: z.optional(Texts),
  /** Whether each dependent was compared from the version that it uses, instead of `from`. */
  isFromUsed: z.optional(z.boolean()),
  /** The applications to which the request has limited `dependents`. */
  only: z.optional(Texts),
  api: z.optional(ApiChanges),
  /** Why `api` is absent. */
  apiProblem: OptionalText,
  /** The latest versions and running applications that have the library on their class path. */
  dependents: z.optional(CheckedDependents),
  /** What the request's `ignore` has hidden, and its entries that matched nothing. */
  ignored: z.optional(
    z.object({ changes: z.int(), references: z.int(), dependents: z.int(), unused: Texts }),
  ),
  dependencies: z.optional(z.array(DependencyChange)),
  /** Whether a required dependency has changed, other than a jar of the same local release. */
  changesClassPaths: z.optional(z.boolean()),
  /** The changed managed versions, including imported ones. Only BOMs and parent POMs have them. */
  managed: z.optional(z.array(DependencyChange)),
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
  /** Compare each dependent from its own version. `from` then defaults to the lowest in use. */
  fromUsed: z.optional(z.boolean()),
  /** Further libraries or BOMs as `g:a:v`, which are upgraded together. Needs `fromUsed`. */
  with: z.optional(z.array(Name).check(z.maxLength(100))),
  /** Classes, packages, and dependents or third-party libraries as `g:a[:v]`, to leave out. */
  ignore: z.optional(z.array(Name).check(z.maxLength(1_000))),
  /** The only dependents to check, as `g:a[:v]`. Each must be an application that you may read. */
  only: z.optional(z.array(Name).check(z.minLength(1), z.maxLength(1_000))),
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

/** Set if the JVM sees a public declaration that Kotlin keeps within its module. */
const IsInternal = z.optional(z.boolean())

/** A field or method, with the access flags of its class file. */
export const ClassMember = z.object({
  name: z.string(),
  descriptor: z.string(),
  flags: z.int(),
  isInternal: IsInternal,
})
export type ClassMember = Infer<typeof ClassMember>

/** The declarations of a class file, without code. Class names have slashes. */
export const ClassOutline = z.object({
  name: z.string(),
  /** The flags that the JVM checks. */
  flags: z.int(),
  /** The flags in the source, which differ for a nested class. An anonymous class has none. */
  declaredFlags: z.int(),
  isSealed: z.boolean(),
  isInternal: IsInternal,
  java: z.int(),
  superclass: OptionalText,
  interfaces: z.array(z.string()),
  members: z.array(ClassMember),
})
export type ClassOutline = Infer<typeof ClassOutline>

/** The first line of the request body of `compare-jar`. */
export const LocalJarHead = z.object({
  request: CompareRequest,
  /** The side that the jar takes. The other side is a stored version. */
  side: z.enum(['from', 'to']),
  inventory: Inventory,
  isMultiRelease: z.boolean(),
  /** Whether `compare-jars` accepts the jar if its artifact has no release. */
  allowFirst: z.optional(z.boolean()),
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

export const compareJars = adminSpec({
  name: 'compare-jars',
  description:
    'Compare several jars as one release. The request body has the lines of compare-jar for each of them',
  right: 'read:somewhere',
  readOnly: true,
  streams: 'request',
  input: z.object({}),
  output: z.object({
    comparisons: z.array(Comparison),
    /** The artifacts that have no release yet, which are an error without `allowFirst`. */
    first: Texts,
  }),
})

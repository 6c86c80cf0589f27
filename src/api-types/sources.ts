/** The admin methods of `artifact-repo` behind the console's source viewer. */
import * as z from 'zod/mini'
import { adminSpec } from '../slice/index.ts'
import type { Infer } from './endpoint.ts'

const Name = z.string().check(z.minLength(1), z.maxLength(1_024))

/** A stored archive, which is served at `/repository/<repository>/<path>`. */
export const ArchiveLocation = z.object({ repository: Name, path: Name })
export type ArchiveLocation = Infer<typeof ArchiveLocation>

export const SourceList = z.object({
  version: z.string(),
  archive: ArchiveLocation,
  files: z.array(z.string()),
  /** The file that declares the requested class, if there is one. */
  match: z.optional(z.string()),
})
export type SourceList = Infer<typeof SourceList>

export const listSources = adminSpec({
  name: 'sources',
  description: "List the files in a version's sources jar. A proxy fetches the jar if necessary",
  right: 'read:somewhere',
  readOnly: true,
  input: z.strictObject({
    artifact: Name,
    /** A version, or `latest`. */
    version: Name,
    repository: z.optional(Name),
    className: z.optional(Name),
  }),
  output: SourceList,
})

/** An entry's text with `\n` as its line ending, or the reason why it has no text. */
export const EntryText = z.union([
  z.object({ kind: z.literal('text'), text: z.string() }),
  z.object({ kind: z.enum(['binary', 'too-large', 'damaged']) }),
])
export type EntryText = Infer<typeof EntryText>

export const getArchiveEntry = adminSpec({
  name: 'archive-entry',
  description: 'Show the text of a file in a stored archive',
  right: 'read:somewhere',
  readOnly: true,
  input: z.strictObject({ ...ArchiveLocation.shape, entry: Name }),
  output: EntryText,
})

export const ClassHolder = z.object({
  groupId: z.string(),
  artifactId: z.string(),
  version: z.string(),
  /** Whether the request's `jar` names this version. */
  isNamed: z.boolean(),
  /** Whether a hosted repository has this version. */
  isHosted: z.optional(z.boolean()),
  /** Whether a stored sources jar has the class. With `not-fetched`, an upstream may have one. */
  source: z.optional(z.enum(['stored', 'not-fetched', 'none'])),
})
export type ClassHolder = Infer<typeof ClassHolder>

export const findClass = adminSpec({
  name: 'find-class',
  description: 'Find the hosted or cached libraries that contain a fully qualified class',
  right: 'read:somewhere',
  readOnly: true,
  input: z.strictObject({
    className: Name,
    /** The jar's file name, which Logback and Log4j print after a stack frame. */
    jar: z.optional(Name),
  }),
  output: z.object({ libraries: z.array(ClassHolder) }),
})

/** Classes in one request. A trace through Spring, Hibernate and Tomcat has about a hundred. */
export const OWN_CLASSES_MAX = 500

export const findOwnClasses = adminSpec({
  name: 'own-classes',
  description: 'Select the classes that belong to hosted artifacts, and not to their dependencies',
  right: 'read:somewhere',
  readOnly: true,
  input: z.strictObject({ classNames: z.array(Name).check(z.maxLength(OWN_CLASSES_MAX)) }),
  output: z.object({ classNames: z.array(z.string()) }),
})

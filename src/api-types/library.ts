/** The admin method of `artifact-repo` that supplies the console's page for a proxied library. */
import * as z from 'zod/mini'
import { adminSpec } from '../slice/index.ts'
import { Severity } from './advisories.ts'
import type { Infer } from './endpoint.ts'

const Name = z.string().check(z.minLength(1), z.maxLength(1_024))

export const LibraryVersion = z.object({
  version: z.string(),
  /**
   * Which files are cached. `pom` means only the POM, which builds also read for versions that lose
   * a dependency conflict.
   */
  cached: z.optional(z.enum(['files', 'pom'])),
  /** The first ten hosted artifacts that contain or depend on this version, as `g:a`. */
  usedBy: z.array(z.string()),
  totalUsedBy: z.int(),
  /** The open findings of the library itself. Absent if there are none. */
  findings: z.optional(z.object({ count: z.int(), severity: Severity })),
  blocked: z.optional(z.object({ target: z.string(), reason: z.string() })),
})
export type LibraryVersion = Infer<typeof LibraryVersion>

export const Library = z.object({
  /** The repository whose version list is shown. */
  repository: z.string(),
  /**
   * The highest stable release available to builds, falling back to the highest available version.
   */
  newest: z.optional(z.string()),
  /** The available, cached and used versions, highest first. */
  versions: z.array(LibraryVersion),
  /** Why the available versions could not be listed. */
  problem: z.optional(z.string()),
  hasAdvisories: z.boolean(),
  isIndexing: z.boolean(),
})
export type Library = Infer<typeof Library>

export const getLibrary = adminSpec({
  name: 'library',
  description: 'List the versions of a proxied library that are offered, cached and used',
  right: 'read:somewhere',
  readOnly: true,
  input: z.strictObject({
    artifact: Name,
    repository: z.optional(Name),
    /** Omits the available versions, so that no upstream is queried. */
    offline: z.optional(z.boolean()),
  }),
  output: Library,
})

/** The admin methods of `artifact-repo` for the trash, clean-ups, blocks, promotion and usage. */
import * as z from 'zod/mini'
import { adminSpec } from '../slice/index.ts'

/** Coordinates or a path, which has at most 1,024 bytes. */
const Name = z.string().check(z.minLength(1), z.maxLength(1_024))
const Amount = { files: z.int(), bytes: z.int() }

/** A version that another needs. `reason` is such as `parent of g:a:1.0`. */
const Needed = z.object({ artifact: z.string(), reason: z.string() })

export const deleteArtifacts = adminSpec({
  name: 'delete',
  description: 'Move a version, an artifact, a groupId or a path to the trash',
  right: 'delete:somewhere',
  audit: { action: 'delete' },
  input: z.strictObject({
    target: Name,
    /** The default is the one hosted repository that has the target. */
    repository: z.optional(z.string()),
    purge: z.optional(z.boolean()),
    /** Also the modules of a version, and all artifacts that inherit from it. */
    modules: z.optional(z.boolean()),
    /** Only reports what would be deleted. */
    dryRun: z.optional(z.boolean()),
  }),
  output: z.object({
    repository: z.string(),
    /** The versions as `g:a:v`, with `modules` or an artifactId that ends in `*`. */
    artifacts: z.optional(z.array(z.string())),
    /** The topmost parent of the same version, as `g:a:v`, if it is not among them. */
    remainingParent: z.optional(z.string()),
    /** Such as on open stages that need what is deleted. */
    warnings: z.optional(z.array(z.string())),
    ...Amount,
    /** The files that did not go to the trash. */
    purgedFiles: z.int(),
    /** Of a dry run: how many versions and other paths it affects, and the first thousand. */
    preview: z.optional(z.object({ total: z.int(), listed: z.array(z.string()) })),
    deletion: z.optional(z.string()),
  }),
})

const TrashFilter = {
  target: z.optional(Name),
  repository: z.optional(z.string()),
  deletion: z.optional(z.string()),
}

const TrashTotal = { items: z.int(), ...Amount }

export const listTrash = adminSpec({
  name: 'trash',
  description: 'List what is in the trash, newest first',
  right: 'read:somewhere',
  readOnly: true,
  input: z.strictObject({
    ...TrashFilter,
    limit: z._default(z.int().check(z.minimum(1), z.maximum(10_000)), 100),
  }),
  output: z.object({
    items: z.array(
      z.object({
        /** `g:a:v`, or a path. */
        name: z.string(),
        repository: z.string(),
        ...Amount,
        deletion: z.string(),
        cause: z.enum(['delete', 'clean-up']),
        by: z.string(),
        deletedMs: z.number(),
        expiresMs: z.number(),
      }),
    ),
    total: z.object(TrashTotal),
  }),
})

export const restoreFromTrash = adminSpec({
  name: 'restore',
  description:
    'Restore files from the trash. Set `target` to restore the most recently deleted copy of that target. Set `deletion` to the ID of a delete operation to restore everything that the operation removed',
  right: 'delete:somewhere',
  audit: { action: 'restore' },
  input: z.strictObject(TrashFilter),
  output: z.object({
    deletion: z.string(),
    ...TrashTotal,
    /** Skipped items stay in the trash. The first hundred are listed. */
    skippedItems: z.int(),
    skipped: z.array(z.object({ name: z.string(), repository: z.string(), reason: z.string() })),
    hasEarlier: z.boolean(),
  }),
})

export const purgeTrash = adminSpec({
  name: 'purge',
  description: 'Permanently delete items from the trash',
  right: 'delete:somewhere',
  audit: { action: 'purge' },
  input: z.strictObject({ ...TrashFilter, all: z.optional(z.boolean()) }),
  output: z.object(TrashTotal),
})

export const cleanUp = adminSpec({
  name: 'clean-up',
  description:
    "Apply a hosted repository's cleanup rules and SNAPSHOT build limit now, or preview what they would remove",
  right: 'administer',
  audit: { action: 'clean-up' },
  input: z.strictObject({
    repository: z.string(),
    dryRun: z.optional(z.boolean()),
    /** Changes of the repository's settings to try in a dry run. */
    settings: z.optional(z.record(z.string(), z.unknown())),
  }),
  output: z.object({
    repository: z.string(),
    dryRun: z.boolean(),
    versions: z.int(),
    ...Amount,
    keptVersions: z.int(),
    /** The first thousand versions. */
    listed: z.array(z.object({ artifact: z.string(), bytes: z.int() })),
    /** The builds beyond `snapshotBuildsMax` in the kept versions, if that is set. */
    surplus: z.optional(
      z.object({
        builds: z.int(),
        versions: z.int(),
        ...Amount,
        /** The first thousand versions. */
        listed: z.array(z.object({ artifact: z.string(), builds: z.int(), bytes: z.int() })),
      }),
    ),
    /** Versions and builds that stay only because others need them, and the first thousand. */
    neededVersions: z.optional(z.int()),
    needed: z.optional(z.array(Needed)),
    warnings: z.optional(z.array(z.string())),
    deletion: z.optional(z.string()),
  }),
})

const Block = z.object({
  target: z.string(),
  reason: z.string(),
  by: z.string(),
  timeMs: z.number(),
})

export const addBlock = adminSpec({
  name: 'block',
  description:
    'Block all builds from downloading specific versions, or a file with a specific checksum',
  right: 'administer',
  audit: { action: 'block', subject: '{target} ({reason})' },
  input: z.strictObject({
    target: Name,
    reason: z.string().check(z.trim(), z.minLength(1), z.maxLength(300)),
  }),
  output: Block,
})

export const removeBlock = adminSpec({
  name: 'unblock',
  description: 'Remove a block',
  right: 'administer',
  audit: { action: 'unblock', subject: '{target}' },
  input: z.strictObject({ target: Name }),
  output: Block,
})

export const listBlocks = adminSpec({
  name: 'blocks',
  description: 'List blocked versions and files, oldest first',
  right: 'read:somewhere',
  readOnly: true,
  input: z.strictObject({}),
  output: z.object({ blocks: z.array(Block) }),
})

export const promote = adminSpec({
  name: 'promote',
  description: 'Copy a release between hosted repositories',
  right: 'deploy:somewhere',
  audit: { action: 'promote' },
  input: z.strictObject({
    /** `g:a:v`. An artifactId may end with `*`. */
    artifact: Name,
    from: z.string(),
    to: z.string(),
    /** With its modules, and all artifacts that inherit from it. */
    modules: z.optional(z.boolean()),
    dryRun: z.optional(z.boolean()),
  }),
  output: z.object({
    from: z.string(),
    to: z.string(),
    dryRun: z.boolean(),
    artifacts: z.array(z.object({ artifact: z.string(), ...Amount, isNew: z.boolean() })),
    /** What these need, and the source has but not the destination. */
    leftBehind: z.optional(z.array(Needed)),
    warnings: z.optional(z.array(z.string())),
  }),
})

const Counts = { downloads: z.int(), pomDownloads: z.int() }

export const getUsage = adminSpec({
  name: 'usage',
  description: 'Show the downloads of a version, of an artifact, or of whole repositories',
  right: 'read:somewhere',
  readOnly: true,
  input: z.strictObject({ artifact: z.optional(Name), repository: z.optional(z.string()) }),
  output: z.object({
    /** Nothing is known of the time before. */
    sinceMs: z.optional(z.number()),
    /** The most recently used thousand, highest version first. */
    entries: z.array(
      z.object({
        repository: z.string(),
        version: z.optional(z.string()),
        ...Counts,
        lastUsedMs: z.number(),
        /** Only for callers who may deploy the artifact. */
        users: z.optional(z.array(z.object({ name: z.string(), lastUsedMs: z.number() }))),
      }),
    ),
    /** Of all entries together, ascending. Days are in UTC; those without downloads are missing. */
    days: z.array(z.object({ day: z.string(), ...Counts })),
  }),
})

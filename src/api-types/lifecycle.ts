/** The admin methods of `artifact-repo` for the trash, clean-ups, blocks, promotion and usage. */
import * as z from 'zod/mini'
import { adminSpec } from '../slice/index.ts'
import { type Infer, WithPlan } from './endpoint.ts'
import { ReleaseChecks } from './stages.ts'

/** Coordinates or a path. A path has at most 1,024 bytes. */
const Name = z.string().check(z.minLength(1), z.maxLength(1_024))
const FileTotals = { files: z.int(), bytes: z.int() }

/** A version that another version requires, with a `reason` such as `parent of g:a:1.0`. */
const RequiredVersion = z.object({ artifact: z.string(), reason: z.string() })

/** What a request did to the other modules of a release, all as `g:a:v`. */
const ReleaseOutcome = {
  /** The modules that `modules` has included. */
  modules: z.optional(z.array(z.string())),
  /** The modules that were left as they are. A request for `root` with `modules` covers them. */
  otherModules: z.optional(z.object({ root: z.string(), artifacts: z.array(z.string()) })),
}
export type ReleaseOutcome = Infer<z.ZodMiniObject<typeof ReleaseOutcome>>

/** Includes the other modules of the release that the version `target` belongs to. */
const WithModules = { modules: z.optional(z.boolean()) }

export const deleteArtifacts = adminSpec({
  name: 'delete',
  description:
    'Move a version, an artifact, a groupId or a path to the trash. Without the right to delete, take back your own release of the last 24 hours, if nothing of it was downloaded',
  right: 'deploy:somewhere',
  audit: { action: 'delete' },
  input: z.strictObject({
    target: Name,
    /**
     * The repository to delete from. The default is the only hosted repository that has the target.
     */
    repository: z.optional(z.string()),
    purge: z.optional(z.boolean()),
    /** Also deletes the other modules of the version's release. */
    modules: z.optional(z.boolean()),
    /** Deletes even what releases or applications need. */
    force: z.optional(z.boolean()),
    /** Only reports what would be deleted. */
    dryRun: z.optional(z.boolean()),
    ...WithPlan,
  }),
  output: z.object({
    ...WithPlan,
    repository: z.string(),
    /**
     * The deleted versions as `g:a:v`. Set if `modules` was given or the artifactId ends in `*`.
     */
    artifacts: z.optional(z.array(z.string())),
    /** The topmost parent with the same version, as `g:a:v`, if a `*` does not cover it. */
    remainingParent: z.optional(z.string()),
    /** The deleted versions that releases, stages or applications need: about 1,000 at most. */
    needed: z.optional(z.array(RequiredVersion)),
    /** Why `needed` may be incomplete. If either is set, the delete requires `force`. */
    unchecked: z.optional(z.string()),
    warnings: z.optional(z.array(z.string())),
    /** Set if the caller takes back its own release, without the right to delete. */
    isTakeBack: z.optional(z.boolean()),
    ...FileTotals,
    /** Number of files that were deleted permanently instead of moved to the trash. */
    purgedFiles: z.int(),
    /**
     * For a dry run, the number of affected versions and other paths, and the first 1,000 of them.
     */
    preview: z.optional(z.object({ total: z.int(), listed: z.array(z.string()) })),
    deletion: z.optional(z.string()),
  }),
})

const TrashFilter = {
  target: z.optional(Name),
  repository: z.optional(z.string()),
  deletion: z.optional(z.string()),
}

const TrashTotal = { items: z.int(), ...FileTotals }

export const listTrash = adminSpec({
  name: 'trash',
  description: 'List what is in the trash, newest first',
  right: 'read:somewhere',
  readOnly: true,
  input: z.strictObject({
    ...TrashFilter,
    /** Lists only items whose names contain this text in any case, or that it selects as `target`. */
    text: z.optional(z.string()),
    limit: z._default(z.int().check(z.minimum(1), z.maximum(10_000)), 100),
  }),
  output: z.object({
    items: z.array(
      z.object({
        /** The deleted version as `g:a:v`, or a path. */
        name: z.string(),
        repository: z.string(),
        ...FileTotals,
        deletion: z.string(),
        cause: z.enum(['delete', 'clean-up']),
        by: z.string(),
        deletedMs: z.number(),
        expiresMs: z.number(),
      }),
    ),
    total: z.object(TrashTotal),
    ...WithPlan,
  }),
})

export const restoreFromTrash = adminSpec({
  name: 'restore',
  description:
    'Restore files from the trash. Set `target` to restore the most recently deleted copy of that target. Set `deletion` to the ID of a delete operation to restore everything that the operation removed',
  right: 'delete:somewhere',
  audit: { action: 'restore' },
  input: z.strictObject({ ...TrashFilter, ...WithModules }),
  output: z.object({
    ...ReleaseOutcome,
    deletion: z.string(),
    ...TrashTotal,
    /** Number of skipped items, which stay in the trash. `skipped` lists the first 100. */
    skippedItems: z.int(),
    skipped: z.array(z.object({ name: z.string(), repository: z.string(), reason: z.string() })),
    hasEarlier: z.boolean(),
    /** The first 1,000 versions that were restored too, because the others need them. */
    needed: z.optional(z.array(RequiredVersion)),
    /** Whether cleanup will remove the items again. Set if a cleanup had removed them. */
    note: z.optional(z.string()),
  }),
})

export const purgeTrash = adminSpec({
  name: 'purge',
  description: 'Permanently delete items from the trash',
  right: 'delete:somewhere',
  audit: { action: 'purge' },
  input: z.strictObject({ ...TrashFilter, all: z.optional(z.boolean()), ...WithPlan }),
  output: z.object(TrashTotal),
})

export const cleanUp = adminSpec({
  name: 'clean-up',
  description:
    "Apply a repository's cleanup rules and SNAPSHOT build limit now, or preview what they would remove",
  right: 'administer',
  audit: { action: 'clean-up' },
  input: z.strictObject({
    repository: z.string(),
    dryRun: z.optional(z.boolean()),
    /** Changes to the repository's settings to try in a dry run. */
    settings: z.optional(z.record(z.string(), z.unknown())),
    ...WithPlan,
  }),
  output: z.object({
    ...WithPlan,
    repository: z.string(),
    dryRun: z.boolean(),
    versions: z.int(),
    ...FileTotals,
    keptVersions: z.int(),
    /** The first 1,000 removed versions. */
    listed: z.array(z.object({ artifact: z.string(), bytes: z.int() })),
    /** The SNAPSHOT builds of kept versions that exceed `snapshotBuildsMax`, if it is set. */
    surplus: z.optional(
      z.object({
        builds: z.int(),
        versions: z.int(),
        ...FileTotals,
        /** The first 1,000 versions that have surplus builds. */
        listed: z.array(z.object({ artifact: z.string(), builds: z.int(), bytes: z.int() })),
      }),
    ),
    /**
     * Number of versions and builds that are kept only because others require them. `needed` lists
     * the first 1,000.
     */
    neededVersions: z.optional(z.int()),
    needed: z.optional(z.array(RequiredVersion)),
    /** For a dry run, the first 1,000 other versions and files that stay, with the reason. */
    kept: z.optional(z.array(RequiredVersion)),
    /** The raw files or a proxy's files that expire, if there are rules for files. */
    expired: z.optional(
      z.object({
        ...FileTotals,
        keptFiles: z.int(),
        /** True for a proxy, whose files do not go to the trash. */
        isPermanent: z.boolean(),
        /** The first 1,000 paths. */
        listed: z.array(z.object({ artifact: z.string(), bytes: z.int() })),
      }),
    ),
    /** The first 1,000 kept versions whose POM is unreadable. What they may need is kept. */
    unreadable: z.optional(z.array(RequiredVersion)),
    warnings: z.optional(z.array(z.string())),
    deletion: z.optional(z.string()),
  }),
})

const Block = z.object({
  target: z.string(),
  reason: z.string(),
  by: z.string(),
  timeMs: z.number(),
  /** The `g:a:v` that was blocked with its modules, if the block was added that way. */
  release: z.optional(z.string()),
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
    ...WithModules,
  }),
  output: z.extend(Block, ReleaseOutcome),
})

export const removeBlock = adminSpec({
  name: 'unblock',
  description: 'Remove a block',
  right: 'administer',
  audit: { action: 'unblock', subject: '{target}' },
  input: z.strictObject({ target: Name, ...WithModules }),
  output: z.extend(Block, ReleaseOutcome),
})

export const listBlocks = adminSpec({
  name: 'blocks',
  description: 'List blocked versions and files, oldest first',
  right: 'read:somewhere',
  readOnly: true,
  input: z.strictObject({}),
  output: z.object({ blocks: z.array(Block) }),
})

const PromotionChecks = {
  ...ReleaseChecks,
  /** Treats a dependency that the destination lacks as a warning instead of an error. */
  allowMissingDependencies: z.optional(z.boolean()),
  /** Does the same for a module that a promoted parent or BOM manages. */
  allowMissingModules: z.optional(z.boolean()),
}
export type PromotionChecks = Infer<z.ZodMiniObject<typeof PromotionChecks>>

export const promote = adminSpec({
  name: 'promote',
  description: 'Copy a release between hosted repositories',
  right: 'deploy:somewhere',
  audit: { action: 'promote' },
  input: z.strictObject({
    /** The release, as `g:a:v`. The artifactId may end with `*`. */
    artifact: Name,
    from: z.string(),
    to: z.string(),
    /** Also promotes the other modules of the version's release. */
    modules: z.optional(z.boolean()),
    dryRun: z.optional(z.boolean()),
    ...PromotionChecks,
  }),
  output: z.object({
    from: z.string(),
    to: z.string(),
    dryRun: z.boolean(),
    artifacts: z.array(z.object({ artifact: z.string(), ...FileTotals, isNew: z.boolean() })),
    /** Versions that the promoted artifacts require, and that only the source repository has. */
    leftBehind: z.optional(z.array(RequiredVersion)),
    warnings: z.optional(z.array(z.string())),
  }),
})

const DownloadCounts = { downloads: z.int(), pomDownloads: z.int() }

export const getUsage = adminSpec({
  name: 'usage',
  description: 'Show the downloads of a version, of an artifact, or of whole repositories',
  right: 'read:somewhere',
  readOnly: true,
  input: z.strictObject({ artifact: z.optional(Name), repository: z.optional(z.string()) }),
  output: z.object({
    /** Start of the recorded usage. No data exists for earlier times. */
    sinceMs: z.optional(z.number()),
    /** The 1,000 most recently used entries, highest version first. */
    entries: z.array(
      z.object({
        repository: z.string(),
        version: z.optional(z.string()),
        ...DownloadCounts,
        lastUsedMs: z.number(),
        /** Who downloaded it. Shown only to callers who may deploy the artifact. */
        users: z.optional(z.array(z.object({ name: z.string(), lastUsedMs: z.number() }))),
      }),
    ),
    /**
     * Daily totals over all entries, oldest first. Days are in UTC, and days without downloads are
     * omitted.
     */
    days: z.array(z.object({ day: z.string(), ...DownloadCounts })),
  }),
})

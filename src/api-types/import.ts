/** What `aether import` tells the server of a file's history, and asks it about its files. */
import * as z from 'zod/mini'
import { adminSpec } from '../slice/index.ts'

/** What the server from which a file comes has recorded. Times are milliseconds since 1970. */
export type FileHistory = {
  readonly deployedMs?: number | undefined
  readonly deployedBy?: string | undefined
  /** 0 for a file that was never downloaded; absent when that is not known. */
  readonly downloadedMs?: number | undefined
}

/**
 * The headers with which an administrator's PUT carries a history. Times are as in RFC 3339, the
 * last download may be `never`, and the name is percent-encoded. The others need the first.
 */
export const HISTORY_HEADERS = {
  deployedMs: 'aether-deployed',
  deployedBy: 'aether-deployed-by',
  downloadedMs: 'aether-last-download',
} as const

export const DEPLOYED_BY_LENGTH_MAX = 200

/** One request stays below the size of a JSON body, whatever its paths. */
export const LOOKUP_FILES_MAX = 50

/** What else is known of a path, such as what has happened here and must not be undone. */
const PathDetails = z.object({
  /** The path ends with a slash, and the repository has or had files below it. */
  isDirectory: z.optional(z.boolean()),
  /** The stored file was deployed here, and not imported. */
  isDeployedHere: z.optional(z.boolean()),
  /** Imported files of this name or version were removed, the newest with this date. */
  removedUpToMs: z.optional(z.number()),
})
export type PathDetails = z.output<typeof PathDetails>

export const lookUpFiles = adminSpec({
  name: 'look-up-files',
  description:
    'Look up stored files for a migration, without querying upstreams. Returns the SHA-1 of each file. Also saves its last download time, as ' +
    'reported by the source server',
  right: 'administer',
  input: z.strictObject({
    files: z
      .array(
        z.strictObject({
          repository: z.string(),
          path: z.string(),
          downloadedMs: z.optional(z.int().check(z.nonnegative())),
        }),
      )
      .check(z.maxLength(LOOKUP_FILES_MAX)),
  }),
  output: z.object({
    /** In the order of `files`; null for a file that the repository lacks. */
    sha1s: z.array(z.nullable(z.string())),
    /** In the same order. Servers before 0.5.0 do not tell. */
    details: z.optional(z.array(PathDetails)),
    /** False while some nodes are too old for the headers of a history. */
    keepsHistory: z.boolean(),
  }),
  // Clients repeat a PUT when a node cannot answer.
  aliases: [{ method: 'PUT', path: '/import/lookups' }],
})

/** The files of a batch are in memory, 16 MiB at most. Each is written with its record. */
export const BATCH_FILES_MAX = 256
export const BATCH_FILE_BYTES_MAX = 64 * 1_024

/** The first line of a batch. `headers` are those of the file's own PUT, in lower case. */
export const BatchHead = z.object({
  files: z
    .array(
      z.object({
        repository: z.string(),
        path: z.string(),
        sizeBytes: z.int().check(z.nonnegative(), z.lte(BATCH_FILE_BYTES_MAX)),
        headers: z.record(z.string(), z.string()),
      }),
    )
    .check(z.maxLength(BATCH_FILES_MAX)),
})
export type BatchedFile = z.output<typeof BatchHead>['files'][number]

export const importFiles = adminSpec({
  name: 'import-files',
  description:
    'Deploy small files to hosted repositories. The request body is one line of JSON that lists the files, followed by the file contents',
  right: 'administer',
  streams: 'request',
  input: z.strictObject({}),
  output: z.object({
    /** In the order of the files. A PUT of a `skipped` one stores it, or says why not. */
    outcomes: z.array(z.enum(['created', 'replaced', 'unchanged', 'skipped'])),
  }),
  aliases: [{ method: 'PUT', path: '/import/files' }],
})

/** An administrator's read with this header, of any value, counts as no use of the file. */
export const UNCOUNTED_HEADER = 'aether-uncounted'

/** The address of the other server. */
const MigrationSource = z.string().check(z.minLength(1), z.maxLength(500))

/** One write of the map takes them. */
export const MIGRATION_ENTRIES_MAX = 50

export const getMigrationRecord = adminSpec({
  name: 'migration-record',
  description: 'List what `aether migrate` has already copied from another server',
  right: 'administer',
  readOnly: true,
  input: z.strictObject({ source: MigrationSource }),
  output: z.object({ entries: z.array(z.tuple([z.string(), z.string()])) }),
})

export const updateMigrationRecord = adminSpec({
  name: 'update-migration-record',
  description:
    'Record what `aether migrate` copied from another server. To remove an entry, set it to null',
  right: 'administer',
  input: z.strictObject({
    source: MigrationSource,
    entries: z
      .array(
        z.tuple([z.string().check(z.minLength(1), z.maxLength(1_000)), z.nullable(z.string())]),
      )
      .check(z.minLength(1), z.maxLength(MIGRATION_ENTRIES_MAX)),
  }),
  output: z.object({}),
})

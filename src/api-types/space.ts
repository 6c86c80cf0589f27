/** The admin method of `artifact-repo` behind `aether storage` and the console's Storage page. */
import * as z from 'zod/mini'
import { adminSpec } from '../slice/index.ts'
import type { Infer } from './endpoint.ts'

/**
 * `removed` holds files left behind by a removed repository. `stages` holds unpublished releases.
 */
const Kind = z.enum(['hosted', 'proxy', 'cache', 'removed', 'stages', 'trash'])
export type SpaceKind = Infer<typeof Kind>

/** Average change over the last `periodMs`. Absent while the history is too short. */
const Growth = z.optional(z.object({ bytesPerDay: z.number(), periodMs: z.number() }))
export type Growth = NonNullable<Infer<typeof Growth>>

/** A command that reduces the size, or written advice if there is no such command. */
const Remedy = z.optional(z.string())

const Consumer = z.object({
  kind: Kind,
  /** Absent for the stages and the trash. */
  repository: z.optional(z.string()),
  bytes: z.number(),
  /** The quota or size limit. */
  limitBytes: z.optional(z.number()),
  growth: Growth,
  remedy: Remedy,
})
export type SpaceConsumer = Infer<typeof Consumer>

const Artifact = z.object({
  /** `g:a`, or the directory of files that belong to no version. */
  name: z.string(),
  repository: z.string(),
  versions: z.int(),
  files: z.int(),
  bytes: z.number(),
  remedy: Remedy,
})
export type LargeArtifact = Infer<typeof Artifact>

const Disk = z.object({
  node: z.string(),
  freeBytes: z.number(),
  totalBytes: z.number(),
  /** Growth of the whole file system, including the data of other programs. */
  growth: Growth,
  /**
   * Time until the node rejects uploads, or 0 if it already does. Otherwise absent if the growth is
   * unknown or not positive.
   */
  fullInMs: z.optional(z.number()),
})
export type DiskForecast = Infer<typeof Disk>

const HistoryPoint = z.object({
  timeMs: z.number(),
  /** Absent if the search index was being updated. */
  bytesByKind: z.optional(z.partialRecord(Kind, z.number())),
  diskUsedBytes: z.array(z.object({ node: z.string(), bytes: z.number() })),
})

export const getSpace = adminSpec({
  name: 'space',
  description:
    'Measure what takes the space, how fast it grows, and when the disks will be full. Sizes are those of the files, without replicas and deduplication',
  right: 'administer',
  readOnly: true,
  input: z.strictObject({}),
  output: z.object({
    measuredMs: z.number(),
    /**
     * Whether the search index is being updated. If so, sizes may be outdated, and growth is not
     * reported.
     */
    isIndexing: z.boolean(),
    /** Space consumers, largest first. */
    consumers: z.array(Consumer),
    total: z.object({ bytes: z.number(), growth: Growth }),
    largestArtifacts: z.array(Artifact),
    disks: z.array(Disk),
    /** Members that are down, or have not reported their disk usage. */
    unmeasuredNodes: z.array(z.string()),
    /** Measurements, oldest first. The last point is the current measurement. */
    history: z.array(HistoryPoint),
  }),
})
export type SpaceReport = Infer<typeof getSpace.output>

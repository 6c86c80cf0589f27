/** The admin method of `artifact-repo` behind the downloads on the console's Home. */
import * as z from 'zod/mini'
import { adminSpec } from '../slice/index.ts'
import type { Infer } from './endpoint.ts'

/** Downloads of jars and other files that builds use, without POMs and checksums. */
const DownloadShare = z.object({
  /** One count for each of `days`. */
  daily: z.array(z.int()),
  mostUsed: z.array(z.object({ groupId: z.string(), artifactId: z.string(), downloads: z.int() })),
})
export type DownloadShare = Infer<typeof DownloadShare>

const DownloadSummary = z.object({
  countedMs: z.number(),
  /** UTC dates, oldest first. */
  days: z.array(z.string()),
  hosted: DownloadShare,
  proxied: DownloadShare,
})
export type DownloadSummary = Infer<typeof DownloadSummary>

export const summarizeDownloads = adminSpec({
  name: 'download-summary',
  description: 'Show the daily downloads and the most used artifacts of the last 30 days',
  right: 'read:somewhere',
  readOnly: true,
  input: z.strictObject({}),
  /** `summary` is absent until the node has counted once after its start. */
  output: z.object({ summary: z.optional(DownloadSummary) }),
})

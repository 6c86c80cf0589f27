import * as z from 'zod/mini'
import { endpoint, type Infer } from './endpoint.ts'

/**
 * The latest data check since a node started. `state` is `none` before the first check, and
 * otherwise the check's phase. `records`, `chunks` and `bytes` count what has been read so far, and
 * `chunkBytes` is the total size of the chunks that the node should have.
 */
const NodeCheck = z.object({
  state: z.enum(['none', 'records', 'chunks', 'repair', 'done']),
  records: z.number(),
  chunks: z.number(),
  bytes: z.number(),
  chunkBytes: z.number(),
  repairedRecords: z.number(),
  repairedChunks: z.number(),
  damagedRecords: z.number(),
  missingChunks: z.number(),
  problems: z.array(z.string()),
})

const Verification = z.object({
  /** `check` is absent for a member that does not respond. */
  nodes: z.array(z.object({ node: z.string(), check: z.optional(NodeCheck) })),
})
export type Verification = Infer<typeof Verification>

const Unreadable = z.object({
  /** Unreadable repository files, as `<repository>/<path>`. */
  files: z.array(z.string()),
  /** Other unreadable data, as `blob <sha256>` or `record <space> <key> <key>`. */
  others: z.array(z.string()),
  /** False if a member did not respond in time, or if the lists are truncated. */
  isComplete: z.boolean(),
})
export type Unreadable = Infer<typeof Unreadable>

export const startVerification = endpoint({
  method: 'POST',
  path: '/cluster/verification',
  summary: 'Start verifying and repairing data on all nodes, unless already in progress',
  right: 'administer',
  audit: { action: 'verify', subject: 'stored data' },
  status: 202,
  response: Verification,
})

export const getVerification = endpoint({
  method: 'GET',
  path: '/cluster/verification',
  summary: 'Get the progress or result of the latest check on each node',
  right: 'administer',
  response: Verification,
})

export const getUnreadable = endpoint({
  method: 'GET',
  path: '/cluster/unreadable',
  summary: 'List files that have no intact replica on any running node',
  right: 'administer',
  query: z.object({ recount: z.optional(z.stringbool()) }),
  response: Unreadable,
})

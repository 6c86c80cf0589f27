/** What `aether doctor` needs to know of each node, beyond the other status routes. */
import * as z from 'zod/mini'
import { endpoint, type Infer } from './endpoint.ts'

const NodeDiagnostics = z.object({
  version: z.string(),
  /** The version of Node, the operating system and the processor. */
  runtime: z.string(),
  /** The node listens on loopback, and has no other names. */
  isLocalOnly: z.boolean(),
  /** What a request without a token may do by the node's settings. */
  anonymous: z.enum(['all', 'read', 'none']),
  /** When the certificate for clients ends; absent without TLS. */
  certificateEndsMs: z.optional(z.number()),
  /** The same for the certificate between nodes. */
  clusterCertificateEndsMs: z.optional(z.number()),
  /** Absent where the system sets no limit. */
  openFilesMax: z.optional(z.number()),
  /** Files with keys that other users of the machine may read. */
  openKeyFiles: z.array(z.string()),
  /** With an empty data directory, the node would found a cluster without asking any other. */
  foundsAlone: z.optional(z.boolean()),
  /** Absent without `[backup]`. */
  backup: z.optional(
    z.object({
      directory: z.string(),
      isOnDataDisk: z.boolean(),
      keyFile: z.string(),
      /** Absent when the file is missing or has no key. */
      keyId: z.optional(z.string()),
      isKeyInData: z.boolean(),
    }),
  ),
  /** As they were given, with `[hidden]` in place of secrets. */
  settings: z.record(z.string(), z.unknown()),
  /** The latest lines, without those of requests. */
  log: z.array(z.string()),
})
export type NodeDiagnostics = Infer<typeof NodeDiagnostics>

export const getDiagnostics = endpoint({
  method: 'GET',
  path: '/diagnostics',
  summary: 'Get the settings, limits and latest log lines of all nodes, without secrets',
  right: 'administer',
  response: z.object({
    nodes: z.array(z.extend(NodeDiagnostics, { node: z.string() })),
    /** Nodes that are down, do not answer in time, or are of an older version. */
    silent: z.array(z.string()),
    /** The blueprints whose old S3 key still works. */
    oldS3Keys: z.array(z.string()),
  }),
})

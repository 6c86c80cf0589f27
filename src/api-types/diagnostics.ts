/** The per-node diagnostics that `aether doctor` needs in addition to the other status routes. */
import * as z from 'zod/mini'
import { endpoint, type Infer } from './endpoint.ts'

const NodeDiagnostics = z.object({
  version: z.string(),
  /** The Node version, operating system and CPU architecture. */
  runtime: z.string(),
  /** Whether the node listens only on loopback, and has no other host names. */
  isLocalOnly: z.boolean(),
  /** The access that the node's settings allow without a token. */
  anonymous: z.enum(['all', 'read', 'none']),
  /** Expiry time of the TLS certificate served to clients. Absent without TLS. */
  certificateEndsMs: z.optional(z.number()),
  /** Absent without the setting `auto_https`. */
  autoHttps: z.optional(z.object({ url: z.string(), isOwnPortLocal: z.boolean() })),
  /** Expiry time of the TLS certificate used between nodes. Absent without TLS. */
  clusterCertificateEndsMs: z.optional(z.number()),
  /** Limit on open files. Absent if the system sets no limit. */
  openFilesMax: z.optional(z.number()),
  /** Key files that other users of the machine can read. */
  openKeyFiles: z.array(z.string()),
  /**
   * Whether the node would create a new cluster, without contacting any peer, if its data directory
   * were empty.
   */
  foundsAlone: z.optional(z.boolean()),
  /** Backup settings. Absent without a `[backup]` section. */
  backup: z.optional(
    z.object({
      directory: z.string(),
      isOnDataDisk: z.boolean(),
      keyFile: z.string(),
      /** Id of the backup key. Absent if the key file is missing or contains no key. */
      keyId: z.optional(z.string()),
      isKeyInData: z.boolean(),
    }),
  ),
  /** The settings as configured, with `[hidden]` in place of secrets. */
  settings: z.record(z.string(), z.unknown()),
  /** The latest log lines, excluding request logs. */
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
    /** Nodes that are down, did not respond in time, or run an older version. */
    silent: z.array(z.string()),
    /** The blueprints whose old S3 key still works. */
    oldS3Keys: z.array(z.string()),
    /** Whether passwords, private keys, or the secrets of webhooks or applications are stored. */
    hasSecrets: z.optional(z.boolean()),
    /** Absent if there are no blueprints. */
    isolation: z.optional(
      z.object({
        /** Describes the nodes that run all applications as their own user. */
        notes: z.array(z.string()),
        /** Instances that still run as their node's user. A service has no blueprint. */
        exposed: z.array(
          z.object({ node: z.string(), id: z.string(), blueprint: z.optional(z.string()) }),
        ),
      }),
    ),
  }),
})

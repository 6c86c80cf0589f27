import * as z from 'zod/mini'
import { endpoint, type Infer } from './endpoint.ts'

/** A node's `[backup]` settings, and the state of its scheduled backups. */
const ScheduleStatus = z.object({
  directory: z.string(),
  keyFile: z.optional(z.string()),
  everyMs: z.number(),
  keep: z.int(),
  /** The backups in the directory, newest first. */
  backups: z.array(z.object({ id: z.string(), createdMs: z.number(), sizeBytes: z.number() })),
  /** Id of the newest backup's key. */
  keyId: z.optional(z.string()),
  /** Why the latest attempt failed, or why the directory cannot be read. */
  failure: z.optional(z.string()),
  /** Whether the directory's earlier backups are gone. */
  hasLostBackups: z.optional(z.boolean()),
  /** What to do about the failure, if that is known. */
  advice: z.optional(z.string()),
  /**
   * Why the schedule takes no backups: the server is still `empty`, it was `restored` and has not
   * been told to back up, or it is `superseded` by another copy that took the newest backup.
   */
  paused: z.optional(z.enum(['empty', 'restored', 'superseded'])),
  /** Whether a backup that an administrator requested is waiting or running. */
  isRequested: z.optional(z.boolean()),
})
export type ScheduleStatus = Infer<typeof ScheduleStatus>
export type PauseReason = NonNullable<ScheduleStatus['paused']>

export const getBackupStatus = endpoint({
  method: 'GET',
  path: '/backup',
  summary: 'Get the time of the last backup and the backup schedule of each node',
  right: 'administer',
  response: z.object({
    /** Start time of the last complete backup, whether scheduled or manual. */
    lastMs: z.optional(z.number()),
    /** The data of applications that the latest backup could not copy. */
    excluded: z.optional(z.array(z.string())),
    /** Whether the server was restored, and has not taken over yet. */
    isHeld: z.optional(z.boolean()),
    schedules: z.array(z.extend(ScheduleStatus, { node: z.string() })),
    /** Nodes that are down, did not respond in time, or run an older version. */
    silent: z.array(z.string()),
  }),
})
export type BackupStatus = Infer<typeof getBackupStatus.response>

export const startBackup = endpoint({
  method: 'POST',
  path: '/backup',
  summary: "Start a node's configured backup now, without waiting for it to finish",
  right: 'administer',
  audit: { action: 'start', subject: 'backup on {node}' },
  body: z.strictObject({ node: z.string() }),
  status: 202,
  response: z.object({ node: z.string() }),
})

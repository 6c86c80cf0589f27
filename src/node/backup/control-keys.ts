/** Selects the control state keys to back up, and plans how to restore them. Does no I/O. */
import type { ControlRecord, RestoreEnd } from '../../backup/index.ts'
import { parseJsonObject } from '../../base/json.ts'
import type { ControlOperation } from '../../base/port.ts'
import {
  ACME_HOST_PREFIX,
  ACME_PREFIX,
  BUNDLE_SIGNING_KEY,
  COUNT_GAP_PREFIX,
  REPOSITORY_PREFIX,
  SERVICE_RESTORE_KEY,
  TICKET_KEY,
  TOKEN_PREFIX,
} from '../../base/stored-names.ts'
import {
  BLUEPRINTS,
  decodeBlueprintRecord,
  descriptorOf,
  HOLD,
  OLD_SECRETS,
  pinsIn,
  restoredTask,
  SERVICES,
  TASKS,
  taskKeysOf,
  versionKey,
  withRestoredDirectories,
} from '../../platform/index.ts'
import { SIGN_IN_LINK_PREFIX } from '../access/sign-in-links.ts'
import { TOKENS_REQUIRED } from '../access/token-requirement.ts'

/** Prefix of the keys that describe this cluster's backups and its restore. */
export const BACKUP_KEYS = 'backup/'
/**
 * Key of the installation's random id, which is created for the first backup and survives a
 * restore.
 */
export const ORIGIN = 'backup/origin'
/** Key of the last complete backup's start time, in milliseconds since the Unix epoch. */
export const LAST_BACKUP = 'backup/last'
/** Key of the JSON list of the application data that the latest backup could not copy. */
export const OMISSIONS = 'backup/omissions'
/** Key of the restore state, `<backup id> <running|finished>`. Absent if no restore was started. */
export const RESTORE = 'backup/restore'

/** Keys that adding a first administrator, or signing in, creates. */
const ACCOUNTS = /^access\/(local-users$|refresh-key$|grant\/)/

const PUBLIC = `${REPOSITORY_PREFIX}public`

/**
 * Keys for members, partitions and placement. They are recomputed after a restore, because the new
 * cluster may have a different size.
 */
const BOUND_TO_NODES = /^(cluster\/|platform\/(assignment\/|placement\/|route\/|routes$|caches$))/

/** Keys under which services store node-specific state, such as owners and leases. */
const SERVICE_NODES = /^service\/[^/]+\/nodes\//

export function isBackedUp(key: string): boolean {
  if (BOUND_TO_NODES.test(key) || SERVICE_NODES.test(key)) return false
  if (key.startsWith(SIGN_IN_LINK_PREFIX)) return false
  return ![TICKET_KEY, LAST_BACKUP, OMISSIONS, RESTORE, HOLD].includes(key)
}

/** Reports whether a cluster that has this key can still count as empty. */
export function isAllowedInEmptyCluster(key: string): boolean {
  if (!isBackedUp(key) || [ORIGIN, TOKENS_REQUIRED, BUNDLE_SIGNING_KEY].includes(key)) return true
  if (ACCOUNTS.test(key)) return true
  // With `auto_https`, a new server orders a certificate by itself.
  const prefixes = [TOKEN_PREFIX, SERVICES, COUNT_GAP_PREFIX, ACME_PREFIX]
  return prefixes.some((prefix) => key.startsWith(prefix))
}

export type ControlPlan = RestoreEnd & {
  /** Writes to apply in order. The operations within one write are atomic. */
  readonly writes: readonly (readonly ControlOperation[])[]
}

/**
 * Plans the writes that restore `saved` into a cluster that has `present`. The plan is idempotent.
 */
export function planControl(
  saved: readonly ControlRecord[],
  present: readonly ControlRecord[],
  backup = '',
): ControlPlan {
  const presentValues = new Map(present.map(({ key, value }) => [key, value]))
  const takenKeys = new Set([...saved, ...present].map(({ key }) => key))
  const writes: ControlOperation[][] = []
  const renamedTokens: { from: string; to: string }[] = []
  const publicGroup = saved.find(({ key }) => key === PUBLIC)
  const records = withRestoredDirectories(saved).filter(({ key }) => isBackedUp(key))
  for (const record of records.sort(compareWriteOrder)) {
    const { key } = record
    const value = restoredValue(record)
    if (value === undefined || key.startsWith(OLD_SECRETS)) continue
    const write: ControlOperation[] = [{ kind: 'put', key, value }]
    // A repository that is newer than the record of `public` is an implicit member of that group.
    // If this repository was not an implicit member, rewrite `public` in the same write, so that
    // the restore does not make it a member even briefly.
    if (publicGroup !== undefined && needsListingIn(publicGroup, record)) {
      write.push({ kind: 'put', key: PUBLIC, value: restoredRepository(publicGroup.value) })
    }
    if (key.startsWith(BLUEPRINTS)) {
      write.push(...oldSecretWrites(value, saved), ...taskWrites(value, saved))
    }
    if (key.startsWith(SERVICES)) write.push(...serviceWrites(record, backup))
    const replaced = presentValues.get(key)
    // Orders pause after a restore, so an older certificate could leave the server without HTTPS.
    if (key.startsWith(ACME_HOST_PREFIX) && certificateEndMs(replaced) > certificateEndMs(value))
      continue
    // Keep an existing token under a new name, so that the restoring administrator is not locked
    // out.
    if (key.startsWith(TOKEN_PREFIX) && replaced !== undefined && replaced !== value) {
      const to = unusedTokenKey(key, takenKeys)
      takenKeys.add(to)
      write.push({ kind: 'put', key: to, value: replaced })
      renamedTokens.push({
        from: key.slice(TOKEN_PREFIX.length),
        to: to.slice(TOKEN_PREFIX.length),
      })
    }
    writes.push(write)
  }
  return { writes, renamedTokens }
}

/** Tells a service that copies its own data for backups that it has been restored. */
function serviceWrites({ key, value }: ControlRecord, backup: string): ControlOperation[] {
  const name = key.slice(SERVICES.length)
  const { dataMethod } = descriptorOf(parseFields(value)['current'] ?? {})
  if (dataMethod === undefined) return []
  return [{ kind: 'put', key: `service/${name}/${SERVICE_RESTORE_KEY}`, value: backup }]
}

function certificateEndMs(record = '{}'): number {
  return (JSON.parse(record) as { certificate?: { untilMs: number } }).certificate?.untilMs ?? 0
}

/**
 * Returns the writes for the old secret values that a blueprint uses. They must be written together
 * with the blueprint, because unused values are deleted.
 */
function oldSecretWrites(blueprint: string, saved: readonly ControlRecord[]): ControlOperation[] {
  const old = saved.filter(({ key }) => key.startsWith(OLD_SECRETS))
  if (old.length === 0) return []
  const pins = pinsIn(decodeBlueprintRecord(blueprint))
  const used = new Set(pins.map(({ secret, version }) => OLD_SECRETS + versionKey(secret, version)))
  return old.flatMap(({ key, value }) => (used.has(key) ? { kind: 'put', key, value } : []))
}

/** Returns the writes for the tasks that a blueprint's record refers to. */
function taskWrites(blueprint: string, saved: readonly ControlRecord[]): ControlOperation[] {
  const tasks = saved.filter(({ key }) => key.startsWith(TASKS))
  if (tasks.length === 0) return []
  const taskKeys = taskKeysOf(blueprint)
  return tasks.flatMap(({ key, value }) =>
    taskKeys.includes(key) ? { kind: 'put', key, value: restoredTask(value) } : [],
  )
}

/**
 * Sorts blueprints after secrets and services, which their instances need when they start. Tasks
 * come last, because the leader deletes the tasks of blueprints that do not exist.
 */
function compareWriteOrder(a: ControlRecord, b: ControlRecord): number {
  return writePhase(a) - writePhase(b) || addedRevision(a) - addedRevision(b)
}

function writePhase({ key }: ControlRecord): number {
  if (key.startsWith(TASKS)) return 2
  return key.startsWith(BLUEPRINTS) ? 1 : 0
}

/**
 * Returns the revision at which a record was added. The order matters because releases before 0.5.0
 * do not list all members of `public`: repositories added after its last change are implicit
 * members, in the order in which they were added.
 */
function addedRevision({ key, value, revision }: ControlRecord): number {
  if (!key.startsWith(REPOSITORY_PREFIX) || key === PUBLIC) return revision
  const { since } = parseFields(value)
  return typeof since === 'number' ? since : revision
}

/**
 * Reports whether the record is a repository that belongs to `public` only if `public` lists it.
 */
function needsListingIn(publicGroup: ControlRecord, record: ControlRecord): boolean {
  return (
    record.key.startsWith(REPOSITORY_PREFIX) &&
    record !== publicGroup &&
    addedRevision(record) <= publicGroup.revision
  )
}

/**
 * Removes `since` from a repository record if it is a revision of the old cluster. The write order
 * replaces it. A `since` of 0 is kept: it means that membership in `public` was decided explicitly.
 */
function restoredRepository(value: string): string {
  const { since, ...settings } = parseFields(value)
  return since === undefined || since === 0 ? value : JSON.stringify(settings)
}

/** Returns the value to restore, or undefined if the record is skipped. */
function restoredValue({ key, value }: ControlRecord): string | undefined {
  if (key.startsWith(REPOSITORY_PREFIX)) return restoredRepository(value)
  if (key.startsWith(TASKS)) return restoredTask(value)
  if (!key.startsWith(SERVICES)) return value
  // Drop an unfinished version change, because it refers to nodes of the old cluster.
  const { next, failure, ...service } = parseFields(value)
  // A service that runs inside the nodes keeps the version that the new nodes run.
  if (service['isInside'] === true) return undefined
  return next === undefined && failure === undefined ? value : JSON.stringify(service)
}

/** Length to which a token name is truncated, so that it fits 63 characters with its suffix. */
const TOKEN_STEM_LENGTH_MAX = 40

function unusedTokenKey(key: string, takenKeys: ReadonlySet<string>): string {
  const stem = `${key.slice(0, TOKEN_PREFIX.length + TOKEN_STEM_LENGTH_MAX)}-before-restore`
  for (let number = 1; ; number++) {
    const candidate = number === 1 ? stem : `${stem}-${number}`
    if (!takenKeys.has(candidate)) return candidate
  }
}

function parseFields(value: string): Readonly<Record<string, unknown>> {
  return parseJsonObject(value) ?? {}
}

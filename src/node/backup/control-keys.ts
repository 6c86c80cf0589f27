/** Which keys of the control state go into a backup, and what a restore makes of them. Pure. */
import type { ControlRecord, RestoreEnd } from '../../backup/index.ts'
import { parseJsonObject } from '../../base/json.ts'
import type { ControlOperation } from '../../base/port.ts'
import { decodeBlueprintRecord, pinsIn, versionKey } from '../../platform/index.ts'
import { TOKENS_REQUIRED } from '../access/token-requirement.ts'

/** A random name of this installation, made for its first backup. A restore passes it on. */
export const ORIGIN = 'backup/origin'
/** When the last complete backup began, in milliseconds since 1970. */
export const LAST_BACKUP = 'backup/last'
/** The restore into this cluster, if there was one: `<id of the backup> <running|finished>`. */
export const RESTORE = 'backup/restore'

/** Signs links into jars that last an hour. A restored server makes its own. */
const TICKET_KEY = 'tickets/key'

const TOKENS = 'tokens/'
const REPOSITORIES = 'repository/'
const PUBLIC = 'repository/public'
const SERVICES = 'platform/service/'
const BLUEPRINTS = 'platform/blueprint/'
const OLD_SECRETS = 'platform/old-secret/'

/** Members and partitions, and what runs where. A cluster of another size derives them anew. */
const BOUND_TO_NODES =
  /^(cluster\/|platform\/(assignment\/|directories\/|placement\/|route\/|routes$|caches$))/

/** A service keeps what names nodes, such as owners and leases, below its own `nodes/`. */
const SERVICE_NODES = /^service\/[^/]+\/nodes\//

export function isBackedUp(key: string): boolean {
  if (SERVICE_NODES.test(key) || key === TICKET_KEY) return false
  return !BOUND_TO_NODES.test(key) && key !== LAST_BACKUP && key !== RESTORE
}

/** Whether a cluster with this key may still count as empty. */
export function isOfEmptyCluster(key: string): boolean {
  if (key === ORIGIN || key === TOKENS_REQUIRED) return true
  return !isBackedUp(key) || key.startsWith(TOKENS) || key.startsWith(SERVICES)
}

export type ControlPlan = RestoreEnd & {
  /** To be made one after the other; the operations of each are atomic. */
  readonly writes: readonly (readonly ControlOperation[])[]
}

/** The writes that bring `saved` into a cluster that has `present`. May be applied repeatedly. */
export function planControl(
  saved: readonly ControlRecord[],
  present: readonly ControlRecord[],
): ControlPlan {
  const values = new Map(present.map(({ key, value }) => [key, value]))
  const taken = new Set([...saved, ...present].map(({ key }) => key))
  const writes: ControlOperation[][] = []
  const renamedTokens: { from: string; to: string }[] = []
  const group = saved.find(({ key }) => key === PUBLIC)
  for (const record of saved.filter(({ key }) => isBackedUp(key)).sort(inWriteOrder)) {
    const { key } = record
    const value = restoredValue(record)
    if (value === undefined || key.startsWith(OLD_SECRETS)) continue
    const write: ControlOperation[] = [{ kind: 'put', key, value }]
    // A repository that is newer than `public` is a member, were it only until the next write.
    if (group !== undefined && isDecidedBy(group, record)) {
      write.push({ kind: 'put', key: PUBLIC, value: restoredRepository(group.value) })
    }
    if (key.startsWith(BLUEPRINTS)) write.push(...oldSecretsOf(value, saved))
    const replaced = values.get(key)
    // The administrator who restores must not be locked out.
    if (key.startsWith(TOKENS) && replaced !== undefined && replaced !== value) {
      const to = freeTokenKey(key, taken)
      taken.add(to)
      write.push({ kind: 'put', key: to, value: replaced })
      renamedTokens.push({ from: key.slice(TOKENS.length), to: to.slice(TOKENS.length) })
    }
    writes.push(write)
  }
  return { writes, renamedTokens }
}

/** Restores old secret values with the blueprint that uses them: alone they would be deleted. */
function oldSecretsOf(blueprint: string, saved: readonly ControlRecord[]): ControlOperation[] {
  const old = saved.filter(({ key }) => key.startsWith(OLD_SECRETS))
  if (old.length === 0) return []
  const pins = pinsIn(decodeBlueprintRecord(blueprint))
  const used = new Set(pins.map(({ secret, version }) => OLD_SECRETS + versionKey(secret, version)))
  return old.flatMap(({ key, value }) => (used.has(key) ? { kind: 'put', key, value } : []))
}

/** Blueprints come last, so that their instances find secrets and services when they start. */
function inWriteOrder(a: ControlRecord, b: ControlRecord): number {
  const rank = ({ key }: ControlRecord) => Number(key.startsWith(BLUEPRINTS))
  return rank(a) - rank(b) || addedAt(a) - addedAt(b)
}

/**
 * Releases before 0.5.0 do not list all members of `public`: it also has the repositories that were
 * added after its last change, in that order.
 */
function addedAt({ key, value, revision }: ControlRecord): number {
  const { since } = key.startsWith(REPOSITORIES) && key !== PUBLIC ? fieldsOf(value) : {}
  return typeof since === 'number' ? since : revision
}

/** Whether the record is a repository that is in `public` only if that lists it. */
function isDecidedBy(group: ControlRecord, record: ControlRecord): boolean {
  return (
    record.key.startsWith(REPOSITORIES) && record !== group && addedAt(record) <= group.revision
  )
}

/**
 * A `since` of 0 is a decision about `public`. Any other is a revision of the old cluster, and the
 * order of the writes takes its place.
 */
function restoredRepository(value: string): string {
  const { since, ...settings } = fieldsOf(value)
  return since === undefined || since === 0 ? value : JSON.stringify(settings)
}

/** Undefined for a record that is left out. */
function restoredValue({ key, value }: ControlRecord): string | undefined {
  if (key.startsWith(REPOSITORIES)) return restoredRepository(value)
  if (!key.startsWith(SERVICES)) return value
  // A change of the version that was under way names nodes of the old cluster.
  const { next, failure, ...service } = fieldsOf(value)
  // The service inside the nodes stays the one that they run.
  if (service['isInside'] === true) return undefined
  return next === undefined && failure === undefined ? value : JSON.stringify(service)
}

function freeTokenKey(key: string, taken: ReadonlySet<string>): string {
  // Leaves room for the suffix within the 63 characters of a name.
  const stem = `${key.slice(0, TOKENS.length + 40)}-before-restore`
  for (let number = 1; ; number++) {
    const candidate = number === 1 ? stem : `${stem}-${number}`
    if (!taken.has(candidate)) return candidate
  }
}

function fieldsOf(value: string): Readonly<Record<string, unknown>> {
  return parseJsonObject(value) ?? {}
}

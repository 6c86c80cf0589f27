import type { BrokerResult } from './broker.ts'
import type { Catalog, Change } from './catalog.ts'
import { refuse } from './refusal.ts'

const OFFSET_PREFIX = 'offset/'
const MEMBERSHIP_PREFIX = 'membership/'

/** Size limit for a membership, so that it fits into one map value as base64. */
const MEMBERSHIP_BYTES_MAX = 190 * 1_024

/**
 * Offset limit per blueprint, since a takeover reads all offsets. It is enough for fifty groups
 * that each read 1,000 partitions, the most that a blueprint can have.
 */
const OFFSETS_MAX = 50_000

/** The same as Kafka's `offset.metadata.max.bytes`. */
export const METADATA_LENGTH_MAX = 4_096

/**
 * Length limit for a group name, so that its sort key stays within the map's limit even if every
 * character needs escaping.
 */
const GROUP_LENGTH_MAX = 255

export type OffsetRecord = {
  readonly group: string
  readonly topicId: string
  readonly partition: number
  readonly offset: number
  readonly metadata?: string | undefined
  /**
   * Commit time on the deletion clock. Absent if an HTTP consumer or release 0.3.0 committed the
   * offset; such an offset never expires.
   */
  readonly committedMs?: number | undefined
  /** Retention requested by the client, which overrides the blueprint's `offset_retention`. */
  readonly retentionMs?: number | undefined
}

type MembershipRecord = { readonly group: string; readonly base64: string }

/** The stored state of one blueprint's consumer groups: offsets and Kafka memberships. */
export class Offsets {
  readonly #catalog: Catalog
  readonly #groups = new Map<string, Map<string, OffsetRecord>>()
  readonly #memberships = new Map<string, string>()
  /** The commits that are being written. */
  readonly #commits = new Set<readonly OffsetRecord[]>()
  #count = 0

  constructor(catalog: Catalog) {
    this.#catalog = catalog
  }

  restore(recordsWithPrefix: <T>(prefix: string) => T[]): void {
    this.#remember(recordsWithPrefix<OffsetRecord>(OFFSET_PREFIX))
    for (const { group, base64 } of recordsWithPrefix<MembershipRecord>(MEMBERSHIP_PREFIX)) {
      this.#memberships.set(group, base64)
    }
  }

  membership(group: string): Uint8Array | undefined {
    const base64 = this.#memberships.get(group)
    return base64 === undefined ? undefined : Uint8Array.fromBase64(base64)
  }

  groupsWithMembership(): string[] {
    return [...this.#memberships.keys()]
  }

  async saveMembership(group: string, bytes: Uint8Array | undefined): Promise<BrokerResult<void>> {
    if (!isValidGroupName(group)) return INVALID_GROUP
    const key = MEMBERSHIP_PREFIX + JSON.stringify(group)
    // An oversized membership is not stored, so its members rejoin after a takeover.
    const base64 = bytes && bytes.length <= MEMBERSHIP_BYTES_MAX ? bytes.toBase64() : undefined
    if (base64 === undefined) this.#memberships.delete(group)
    else this.#memberships.set(group, base64)
    return this.#catalog.write([[key, base64 === undefined ? undefined : { group, base64 }]])
  }

  /** Deletes the offsets and membership of the given group, or of all groups. */
  async deleteGroups(onlyGroup?: string): Promise<BrokerResult<void>> {
    const matches = (group: string) => onlyGroup === undefined || group === onlyGroup
    const groups = [...this.#memberships.keys()].filter(matches)
    const outcomes = await Promise.all([
      this.delete(({ group }) => matches(group)),
      ...groups.map((group) => this.saveMembership(group, undefined)),
    ])
    return outcomes.find(({ ok }) => !ok) ?? outcomes[0]
  }

  groups(): string[] {
    return [...this.#groups.keys()]
  }

  all(): OffsetRecord[] {
    return this.groups().flatMap((group) => this.of(group))
  }

  of(group: string): OffsetRecord[] {
    return [...(this.#groups.get(group)?.values() ?? [])]
  }

  get(group: string, topicId: string, partition: number): number | undefined {
    return this.#groups.get(group)?.get(offsetKey({ group, topicId, partition }))?.offset
  }

  /**
   * Returns the lowest offset in a partition among the topic's groups, or Infinity if it has no
   * group. A group that has offsets only in other partitions is at the start.
   */
  lowest(topicId: string, partition: number): number {
    return this.groups()
      .filter((group) => this.of(group).some((record) => record.topicId === topicId))
      .reduce((min, group) => Math.min(min, this.get(group, topicId, partition) ?? 0), Infinity)
  }

  #remember(records: readonly OffsetRecord[]): void {
    for (const record of records) {
      const groupOffsets = this.#groups.get(record.group) ?? new Map<string, OffsetRecord>()
      const key = offsetKey(record)
      if (!groupOffsets.has(key)) this.#count++
      groupOffsets.set(key, record)
      this.#groups.set(record.group, groupOffsets)
    }
  }

  async commit(records: readonly OffsetRecord[]): Promise<BrokerResult<void>> {
    if (!records.every(({ group }) => isValidGroupName(group))) return INVALID_GROUP
    if (records.some(({ metadata = '' }) => metadata.length > METADATA_LENGTH_MAX)) {
      return refuse(
        'too-large',
        `An offset's metadata can have at most ${METADATA_LENGTH_MAX} bytes.`,
      )
    }
    const added = records.filter(
      ({ group, topicId, partition }) => this.get(group, topicId, partition) === undefined,
    )
    if (added.length > 0 && this.#count + added.length > OFFSETS_MAX) {
      const limit = `A blueprint can have at most ${OFFSETS_MAX} committed offsets`
      const next = 'delete the groups that are no longer used, or lower offset_retention'
      return refuse('quota-exceeded', `${limit}: ${next} in the blueprint.`)
    }
    this.#commits.add(records)
    const written = await this.#catalog.write(records.map((record) => [offsetKey(record), record]))
    this.#commits.delete(records)
    if (written.ok) this.#remember(records)
    return written
  }

  /**
   * Returns the groups with commits in flight, which `of` does not show yet. Deleting their old
   * offsets would also delete the new offsets.
   */
  committingGroups(): string[] {
    return [...this.#commits].flatMap((records) => records.map(({ group }) => group))
  }

  async delete(matches: (record: OffsetRecord) => boolean): Promise<BrokerResult<void>> {
    const records = this.all().filter(matches)
    const written = await this.#catalog.write(
      records.map((record): Change => [offsetKey(record), undefined]),
    )
    if (!written.ok) return written
    for (const record of records) {
      const groupOffsets = this.#groups.get(record.group)
      if (groupOffsets === undefined) continue
      const wasPresent = groupOffsets.delete(offsetKey(record))
      if (wasPresent) this.#count--
      if (groupOffsets.size === 0) this.#groups.delete(record.group)
    }
    return written
  }
}

function isValidGroupName(group: string): boolean {
  return group.length <= GROUP_LENGTH_MAX
}

const INVALID_GROUP = refuse(
  'invalid-name',
  `A group name can have at most ${GROUP_LENGTH_MAX} characters.`,
)

function offsetKey({ group, topicId, partition }: Omit<OffsetRecord, 'offset'>): string {
  return `${OFFSET_PREFIX}${topicId}/${partition}/${JSON.stringify(group)}`
}

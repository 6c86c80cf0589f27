import { ControlFollower } from '../../../base/control-follower.ts'
import { sha256Hex } from '../../../base/hash.ts'
import type { RequestId } from '../../../base/ids.ts'
import { type KeyedEntry, ParsedEntries, type Row } from '../../../base/parsed-entries.ts'
import type { ControlOperation, ControlStore } from '../../../base/port.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { type Refusal, refusal, storeRefusal } from '../../model/refusal.ts'
import { type Block, type Blocks, parseBlockTarget } from './blocks.ts'

export type BlockStoreParts = {
  readonly control: ControlStore
  readonly blocks: Blocks
  readonly newRequestId: () => RequestId
  readonly sleep: (ms: number) => Promise<void>
}

/** Key prefix of blocks. The rest of a key is a digest of the block's target. */
const PREFIX = 'block/'

/** Block limit. Every node holds the control state in memory, where this many take a few MB. */
const BLOCKS_MAX = 10_000

/** Stores the blocks in the control state, and keeps this node's `Blocks` up to date. */
export class BlockStore {
  readonly #parts: BlockStoreParts
  readonly #follower: ControlFollower
  readonly #parsed = new ParsedEntries(({ value }) => JSON.parse(value) as Block)
  #rows: readonly Row<Block>[] | undefined

  constructor(parts: BlockStoreParts) {
    const { control, sleep } = parts
    this.#parts = parts
    this.#follower = new ControlFollower({ control, sleep })
  }

  /** Starts following the control state. Resolves once this node enforces all blocks. */
  open(): Promise<void> {
    return this.#follower.followAll(PREFIX, (entries) => this.#use(entries))
  }

  close(): void {
    this.#follower.close()
  }

  /** Returns the committed blocks, and applies them on this node. */
  async list(): Promise<Result<readonly Block[], Refusal>> {
    const listed = await this.#parts.control.list(PREFIX)
    return listed.ok ? ok(this.#use(listed.value)) : err(storeRefusal(listed.error))
  }

  #use(entries: readonly KeyedEntry[]): readonly Block[] {
    const { blocks } = this.#parts
    const rows = this.#parsed.of(entries)
    if (rows !== this.#rows) blocks.use(rows.map(({ value }) => value))
    this.#rows = rows
    return blocks.all
  }

  /** Adds a block, or replaces the block with the same target. */
  async add(requested: Block): Promise<Result<Block, Refusal>> {
    const target = parseBlockTarget(requested.target)
    if (!target.ok) return target
    const { all } = this.#parts.blocks
    if (all.length >= BLOCKS_MAX && !all.some((block) => block.target === target.value.text)) {
      const detail =
        `The limit of ${BLOCKS_MAX} blocks has been reached. Remove some blocks, ` +
        'or merge them into version ranges.'
      return err(refusal('policy', detail))
    }
    const block = { ...requested, target: target.value.text }
    const value = JSON.stringify(block)
    const written = await this.#write({ kind: 'put', key: keyOf(block.target), value })
    return written.ok ? ok(block) : written
  }

  /** Removes the block with exactly this target. */
  async remove(text: string): Promise<Result<Block, Refusal>> {
    const target = parseBlockTarget(text)
    if (!target.ok) return target
    const all = await this.list()
    if (!all.ok) return all
    const block = all.value.find((each) => each.target === target.value.text)
    if (block === undefined) {
      const detail = `No block matches ${text} exactly. List the blocks: aether block list`
      return err(refusal('not-found', detail))
    }
    const written = await this.#write({ kind: 'delete', key: keyOf(block.target) })
    return written.ok ? ok(block) : written
  }

  async #write(operation: ControlOperation): Promise<Result<unknown, Refusal>> {
    const { control, newRequestId } = this.#parts
    const written = await control.write([operation], { requestId: newRequestId() })
    return written.ok ? this.list() : err(storeRefusal(written.error))
  }
}

function keyOf(target: string): string {
  return PREFIX + sha256Hex(target).slice(0, 32)
}

import { ControlFollower } from '../../../base/control-follower.ts'
import { sha256Hex } from '../../../base/hash.ts'
import type { RequestId } from '../../../base/ids.ts'
import { type KeyedEntry, ParsedEntries, type Row } from '../../../base/parsed-entries.ts'
import { type ControlOperation, type ControlStore, OPERATIONS_MAX } from '../../../base/port.ts'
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

  /** Adds a block, and the same for each of `modules`. It replaces a block with the same target. */
  async add(requested: Block, modules: readonly string[] = []): Promise<Result<Block, Refusal>> {
    const target = parseBlockTarget(requested.target)
    if (!target.ok) return target
    const targets = [...new Set([target.value.text, ...modules])]
    const { all } = this.#parts.blocks
    const newTargets = targets.filter((each) => !all.some((block) => block.target === each))
    if (newTargets.length > 0 && all.length + newTargets.length > BLOCKS_MAX) {
      const detail =
        `The limit of ${BLOCKS_MAX} blocks has been reached. Remove some blocks, ` +
        'or merge them into version ranges.'
      return err(refusal('policy', detail))
    }
    const written = await this.#write(
      targets.map((each) => {
        const value = JSON.stringify({ ...requested, target: each })
        return { kind: 'put', key: keyOf(each), value }
      }),
    )
    return written.ok ? ok({ ...requested, target: target.value.text }) : written
  }

  /** Removes the block with exactly this target and those that `isModule` selects, in that order. */
  async remove(
    text: string,
    isModule: (block: Block) => boolean = () => false,
  ): Promise<Result<readonly [Block, ...Block[]], Refusal>> {
    const target = parseBlockTarget(text)
    if (!target.ok) return target
    const all = await this.list()
    if (!all.ok) return all
    const named = all.value.filter((each) => each.target === target.value.text)
    const [first, ...others] = new Set([...named, ...all.value.filter(isModule)])
    if (first === undefined) {
      const detail = `No block matches ${text} exactly. List the blocks: aether block list`
      return err(refusal('not-found', detail))
    }
    const written = await this.#write(
      [first, ...others].map((each) => ({ kind: 'delete', key: keyOf(each.target) })),
    )
    return written.ok ? ok([first, ...others]) : written
  }

  async #write(operations: readonly ControlOperation[]): Promise<Result<unknown, Refusal>> {
    const { control, newRequestId } = this.#parts
    for (let at = 0; at < operations.length; at += OPERATIONS_MAX) {
      const batch = operations.slice(at, at + OPERATIONS_MAX)
      const written = await control.write(batch, { requestId: newRequestId() })
      if (!written.ok) return err(storeRefusal(written.error))
    }
    return this.list()
  }
}

function keyOf(target: string): string {
  return PREFIX + sha256Hex(target).slice(0, 32)
}

import { ControlFollower } from '../../../base/control-follower.ts'
import { sha256Hex } from '../../../base/hash.ts'
import type { RequestId } from '../../../base/ids.ts'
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

/** Each block has a key, named by a digest of its target. */
const PREFIX = 'block/'

/** The control state is in every node's memory: these take some megabytes. */
const BLOCKS_MAX = 10_000

/** Keeps the blocks in the control state, and those of this node up to date. */
export class BlockStore {
  readonly #parts: BlockStoreParts
  readonly #follower: ControlFollower

  constructor(parts: BlockStoreParts) {
    const { control, sleep } = parts
    this.#parts = parts
    this.#follower = new ControlFollower({ control, sleep })
  }

  /** Resolves when all blocks are in force. */
  open(): Promise<void> {
    return this.#follower.follow(PREFIX, () => this.#follower.answer(() => this.list()))
  }

  close(): void {
    this.#follower.close()
  }

  /** The committed blocks, oldest first. They are in force on this node when this resolves. */
  async list(): Promise<Result<readonly Block[], Refusal>> {
    const listed = await this.#parts.control.list(PREFIX)
    if (!listed.ok) return err(storeRefusal(listed.error))
    const blocks = listed.value.map(({ value }) => JSON.parse(value) as Block)
    this.#parts.blocks.use(blocks.sort((a, b) => a.timeMs - b.timeMs))
    return ok(blocks)
  }

  /** Adds a block, or replaces the one with the same target. */
  async add(given: Block): Promise<Result<Block, Refusal>> {
    const target = parseBlockTarget(given.target)
    if (!target.ok) return target
    if (this.#parts.blocks.all.length >= BLOCKS_MAX) {
      const detail =
        `The limit of ${BLOCKS_MAX} blocks has been reached. Remove some blocks, ` +
        'or merge them into version ranges.'
      return err(refusal('policy', detail))
    }
    const block = { ...given, target: target.value.text }
    const value = JSON.stringify(block)
    const written = await this.#write({ kind: 'put', key: keyOf(block.target), value })
    return written.ok ? ok(block) : written
  }

  /** Lifts the block with exactly this target. */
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

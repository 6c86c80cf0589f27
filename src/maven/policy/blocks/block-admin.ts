/** The admin methods behind `aether block` and `aether unblock`. */
import { addBlock, listBlocks, removeBlock } from '../../../api-types/lifecycle.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { type AdminMethod, defineAdminMethod } from '../../../slice/index.ts'
import { type Refusal, refusal } from '../../model/refusal.ts'
import { otherModulesOf, type Release } from '../../model/release.ts'
import type { Repositories } from '../../repositories/repository.ts'
import type { ArtifactStore } from '../../store/store.ts'
import type { Tree } from '../../store/tree.ts'
import type { Withdrawals } from '../../store/withdrawals.ts'
import { maySeeBlockOn } from '../access/hidden-blocks.ts'
import type { BlockStore } from './block-store.ts'
import { type Block, type Blocks, blockReason, parseBlockTarget } from './blocks.ts'

type Parts = {
  readonly blockStore: BlockStore
  readonly blocks: Blocks
  readonly store: ArtifactStore
  readonly repositories: Repositories
  readonly tree: Tree
  readonly withdrawals: Withdrawals
  readonly sleep: (ms: number) => Promise<void>
}

/** A block is urgent, and the search for its other modules visits every artifact. */
const MENTION_WAIT_MS = 2_000

/** It is injected, because reading POMs belongs to a higher layer. */
type FindRelease = (parts: Parts, target: string) => Promise<Result<Release | undefined, Refusal>>

export function blockMethods(parts: () => Parts, findRelease: FindRelease): readonly AdminMethod[] {
  /** Without `modules`, the release is only mentioned, so a failed or slow lookup is left out. */
  const releaseOf = async (target: string, modules: boolean | undefined) => {
    const finding = findRelease(parts(), target)
    if (modules) return finding
    const found = await Promise.race([finding, parts().sleep(MENTION_WAIT_MS)])
    return found?.ok ? found : ok(undefined)
  }
  return [
    defineAdminMethod(addBlock, async ({ target, reason, modules }, { principal, audit }) => {
      const { blockStore, blocks, store } = parts()
      const found = await releaseOf(target, modules)
      if (!found.ok) return found
      const release = found.value
      if (modules && release === undefined) {
        const detail = `Blocking modules needs a version (g:a:v) in a hosted repository, and ${target} is not one. Nothing was blocked.`
        return err(refusal('not-found', detail))
      }
      const block = {
        target,
        reason: blockReason(reason),
        by: principal.name,
        timeMs: store.nowMs(),
        release: modules ? target : undefined,
      }
      const included = modules ? release?.filter((each) => each !== target) : undefined
      const added = await blockStore.add(block, included)
      if (!added.ok) return added
      await Promise.all((included ?? []).map((each) => audit(`${each} (${reason})`)))
      const blocked = new Set(blocks.all.map((each) => each.target))
      const others = release?.filter((each) => !blocked.has(each))
      const otherModules = otherModulesOf(target, others)
      return ok({ ...added.value, modules: included, otherModules })
    }),
    defineAdminMethod(removeBlock, async ({ target, modules }, { audit }) => {
      const { blockStore, blocks, withdrawals } = parts()
      const found = await releaseOf(target, modules)
      if (!found.ok) return found
      const release = found.value
      const isModule = (block: Block) =>
        modules === true && (block.release === target || !!release?.includes(block.target))
      const removed = await blockStore.remove(target, isModule)
      // A write to the blocks waits for all nodes by itself.
      if (!removed.ok) return withdrawals.acknowledge<never>(removed, [])
      const [first, ...rest] = removed.value
      const included = removed.value.filter((block) => block.target !== target && isModule(block))
      await Promise.all(included.map((block) => audit(block.target)))
      const root = first.release ?? target
      const others = blocks.all
        .filter((block) => block.release === root || release?.includes(block.target))
        .map((block) => block.target)
      const alsoRemoved = modules ? rest.map((block) => block.target) : undefined
      return ok({ ...first, modules: alsoRemoved, otherModules: otherModulesOf(root, others) })
    }),
    defineAdminMethod(listBlocks, async (_, { principal }) => {
      const all = await parts().blockStore.list()
      if (!all.ok) return all
      const oldestFirst = all.value.toSorted((a, b) => a.timeMs - b.timeMs)
      if (principal.may('read')) return ok({ blocks: oldestFirst })
      const blocks: Block[] = []
      for (const block of oldestFirst) {
        const target = parseBlockTarget(block.target)
        // A checksum block is omitted: its artifact is unknown, and may be hidden.
        if (!target.ok || target.value.kind === 'checksum') continue
        const isVisible = await maySeeBlockOn(parts(), principal, target.value.artifactDirectory)
        if (!isVisible.ok) return isVisible
        if (isVisible.value) blocks.push(block)
      }
      return ok({ blocks })
    }),
  ]
}

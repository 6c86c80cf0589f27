/** The admin methods behind `aether block` and `aether unblock`. */
import { addBlock, listBlocks, removeBlock } from '../../../api-types/lifecycle.ts'
import { ok } from '../../../base/result.ts'
import { type AdminMethod, defineAdminMethod } from '../../../slice/index.ts'
import type { Repositories } from '../../repositories/repository.ts'
import { type VersionGuard, WITH_BLOCKS } from '../../repositories/version-guard.ts'
import type { ArtifactStore } from '../../store/store.ts'
import type { Tree } from '../../store/tree.ts'
import type { Withdrawals } from '../../store/withdrawals.ts'
import { maySeeBlockOn } from '../access/hidden-blocks.ts'
import type { BlockStore } from './block-store.ts'
import { type Block, blockReason, parseBlockTarget } from './blocks.ts'

type Parts = {
  readonly blockStore: BlockStore
  readonly guard: VersionGuard
  readonly store: ArtifactStore
  readonly repositories: Repositories
  readonly tree: Tree
  readonly withdrawals: Withdrawals
}

export function blockMethods(parts: () => Parts): readonly AdminMethod[] {
  return [
    defineAdminMethod(addBlock, ({ target, reason }, { principal }) => {
      const { blockStore, guard, store } = parts()
      const block = {
        target,
        reason: blockReason(reason),
        by: principal.name,
        timeMs: store.nowMs(),
      }
      return guard.change(WITH_BLOCKS, () => blockStore.add(block))
    }),
    defineAdminMethod(removeBlock, async ({ target }) => {
      const { blockStore, guard, withdrawals } = parts()
      const removed = await guard.change(undefined, () => blockStore.remove(target))
      // A write to the blocks waits for all nodes by itself.
      return removed.ok ? removed : withdrawals.acknowledge(removed, [])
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

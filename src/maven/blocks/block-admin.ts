/** The admin methods behind `aether block` and `aether unblock`. */
import { addBlock, listBlocks, removeBlock } from '../../api-types/lifecycle.ts'
import { ok } from '../../base/result.ts'
import { type AdminMethod, defineAdminMethod, maySomewhere } from '../../slice/index.ts'
import { groupIdOfHome } from '../model/selector.ts'
import { type VersionGuard, WITH_BLOCKS } from '../repositories/version-guard.ts'
import type { ArtifactStore } from '../store/store.ts'
import type { BlockStore } from './block-store.ts'
import { parseBlockTarget } from './blocks.ts'

type Parts = {
  readonly blockStore: BlockStore
  readonly guard: VersionGuard
  readonly store: ArtifactStore
}

export function blockMethods(parts: () => Parts): readonly AdminMethod[] {
  return [
    defineAdminMethod(addBlock, ({ target, reason }, { principal }) => {
      const { blockStore, guard, store } = parts()
      // The reason becomes part of status lines.
      const line = reason.replace(/[\s\p{Cc}]+/gu, ' ').replace(/\.$/, '')
      const block = { target, reason: line, by: principal.name, timeMs: store.nowMs() }
      return guard.change(WITH_BLOCKS, () => blockStore.add(block))
    }),
    defineAdminMethod(removeBlock, ({ target }) => {
      const { blockStore, guard } = parts()
      return guard.change(undefined, () => blockStore.remove(target))
    }),
    defineAdminMethod(listBlocks, async (_, { principal }) => {
      const all = await parts().blockStore.list()
      if (!all.ok) return all
      const blocks = all.value.filter((block) => {
        const target = parseBlockTarget(block.target)
        if (!target.ok || target.value.kind === 'checksum') return true
        return maySomewhere(principal, 'read', { groupId: groupIdOfHome(target.value.home) })
      })
      return ok({ blocks })
    }),
  ]
}

import { setTimeout as sleep } from 'node:timers/promises'
import { expect, onTestFinished } from 'vitest'
import { ok } from '../../src/base/result.ts'
import { BuildLimit } from '../../src/maven/lifecycle/cleanup/build-limit.ts'
import { pace } from './idle-pace.ts'
import { singleNodeCatalog } from './search/single-node.ts'

/** The hourly job of a node, with a search index that follows its deploys. */
export function buildLimitOf(core, { indexPace = pace, inUse = [] } = {}) {
  const { index } = singleNodeCatalog({ ...core, pace: indexPace })
  index.open()
  onTestFinished(() => index.close())
  const artifactsInUse = async () => ok([...inUse])
  const parts = { ...core, pace, index, artifactsInUse, sleep: () => sleep(10) }
  let limit = new BuildLimit(parts)
  /** Applies the limit of `r`, with further `rules`, and returns the report. */
  async function run(rules = {}, sinceMs = 0) {
    const repository = { ...core.repositories.find('r').value, ...rules }
    const done = await limit.run(repository, () => false, sinceMs)
    expect(done.error).toBeUndefined()
    return done.value
  }
  function restart() {
    limit = new BuildLimit(parts)
  }
  return { limit, index, run, restart }
}

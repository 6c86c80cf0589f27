import { expect } from 'vitest'
import { ok } from '../../src/base/result.ts'
import { BuildPruning } from '../../src/maven/lifecycle/cleanup/build-pruning.ts'
import { ArtifactCatalog } from '../../src/maven/search/feature.driver.ts'
import { pace } from './idle-pace.ts'

/** A search index that is built at its first use. It follows later deploys once it is opened. */
export function indexOf(core, indexPace = pace) {
  return new ArtifactCatalog({ ...core, pace: indexPace }).index
}

/** The job that follows deploys. */
export function pruningOf(core, { index = indexOf(core), inUse = [] } = {}) {
  const pruning = new BuildPruning({ ...core, pace, index, artifactsInUse: async () => ok(inUse) })
  const runOnce = () => pruning.run(new AbortController().signal)
  return { runOnce, finish: () => expect.poll(runOnce).toEqual(ok('done')) }
}

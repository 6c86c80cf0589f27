/** Assigns each test file to a tier, by its name and folder. */
import { matchesGlob } from 'node:path'

export const ALL_TESTS = 'test/**/*.test.ts'

/** Files that take seconds, mostly since they start nodes. Without them `npm test` stays quick. */
export const SLOW = 'test/**/*.slow.test.ts'

/** The checks of the source, which parse all of it. */
export const HOUSE = 'test/system/house'

/** Proofs that take many seconds: simulations, exhaustive models, and nodes as processes. */
export const LONG = 'test/**/*.long.test.ts'

/** Tests that count the memory, timers or objects of their process, and so need their own. */
export const ISOLATED = 'test/**/*.isolated.test.ts'

/** The folders of the suites that need real clients, several nodes or containers. */
export const CLIENTS = 'test/system/clients'
export const CLUSTER = 'test/system/nemesis/scenario'
export const PLATFORM = 'test/platform/cluster'
export const CONTAINERS = 'test/system/containers'

export const SLOW_TIER = [SLOW, ISOLATED, testsIn(HOUSE)]
export const HEAVY_TIER = [LONG, ...[CLIENTS, CLUSTER, PLATFORM, CONTAINERS].map(testsIn)]

export function tierOf(file: string): 'quick' | 'slow' | 'heavy' {
  if (HEAVY_TIER.some((pattern) => matchesGlob(file, pattern))) return 'heavy'
  return SLOW_TIER.some((pattern) => matchesGlob(file, pattern)) ? 'slow' : 'quick'
}

export function testsIn(folder: string): string {
  return `${folder}/**/*.test.ts`
}

import { type Mutant, mutant } from './mutant.ts'

const ROLLOUT = 'src/platform/scheduler/rollout.ts'
const COORDINATION = 'src/platform/scheduler/scheduler.ts'
const ROLLBACK = 'src/platform/scheduler/rollback.ts'
const WORKLOADS = 'src/platform/agent/workloads.ts'

/** Bugs in where instances run, and in how one version replaces another. */
export const PLACEMENT_MUTANTS: readonly Mutant[] = [
  mutant(
    'start a singleton beside the one that leaves',
    ROLLOUT,
    'wanted.isSingleton && kept.length > 0',
    'wanted.isSingleton && kept.length > 1',
  ),
  mutant(
    'start with empty data elsewhere',
    ROLLOUT,
    'wanted.instances - existing.length',
    'wanted.instances - existing.filter((it) => !context.isLost(it)).length',
  ),
  mutant(
    'unassign an instance with data when its node is lost',
    ROLLOUT,
    'context.isLost(instance) && !hasData',
    'context.isLost(instance) && hasData !== undefined',
  ),
  mutant(
    'let old instances leave before the new are healthy',
    ROLLOUT,
    'Math.max(0, wanted.instances - stableCount)',
    'Math.max(0, wanted.instances - updated.length)',
  ),
  mutant(
    'replace all instances with data at once',
    ROLLOUT,
    '!updated.every(isDone)',
    'updated.length > wanted.instances',
  ),
  mutant(
    'take a moment of health for a good version',
    ROLLOUT,
    '(healthyMs ?? minHealthyMs) >= minHealthyMs',
    '(healthyMs ?? minHealthyMs) >= 0',
  ),
  mutant(
    'make room twice at a time',
    ROLLOUT,
    '!isOnlyInstance && !isAnyLeaving',
    '!isOnlyInstance',
  ),
  mutant(
    'take over from a node that only restarts',
    COORDINATION,
    'TAKEOVER_MS = 8_000',
    'TAKEOVER_MS = 1_000',
  ),
  mutant(
    'believe what a node has said before it was told',
    COORDINATION,
    'seenRevision >= currentRevision',
    'seenRevision >= 0 * currentRevision',
  ),
  mutant('leave a broken version running', ROLLBACK, 'desired: restored,', "state: 'failed',"),
  mutant(
    'fall silent too late for singletons',
    'src/platform/agent/node-lease.driver.ts',
    'FRESH_MS = 1_000',
    'FRESH_MS = 5_000',
  ),
  mutant(
    'let a singleton outlive its node for longer',
    WORKLOADS,
    'SINGLETON_LEASE_MS = 5_000',
    'SINGLETON_LEASE_MS = 8_000',
  ),
  mutant(
    'let a singleton go on while answers are late',
    WORKLOADS,
    'outlivesNodeMs === LEASE_MS',
    'outlivesNodeMs !== undefined',
  ),
  mutant(
    'take a late answer for a fresh one',
    'src/platform/runner/supervisor.ts',
    'renewLease(nowMs - input.agoMs)',
    'renewLease(nowMs)',
  ),
]

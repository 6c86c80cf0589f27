import { type Mutant, mutant } from './mutant.ts'

const SCHEDULER = 'src/platform/scheduler/scheduler.ts'

/** Bugs by which a rollout changes what belongs to another revision. Most were in 0.5.0. */
export const REVISION_MUTANTS: readonly Mutant[] = [
  mutant(
    'start a revision with the current secrets',
    'src/platform/deployments/secret-versions.ts',
    'values.set(name, old)',
    'values.has(name)',
  ),
  mutant(
    'forget detached data directories',
    SCHEDULER,
    'withAttached(directoriesOf(name, world),',
    'withAttached(directoriesOf(name, world).slice(0, 0),',
  ),
  mutant(
    'stop a renamed slice at once',
    SCHEDULER,
    "Replacement = 'starting'",
    "Replacement = 'healthy'",
  ),
  mutant(
    'start a renamed singleton beside the old one',
    SCHEDULER,
    'if (isAdded(target, current) && removed',
    'if (!isAdded(target, current) && removed',
  ),
  mutant(
    'start a renamed singleton early if an old build of it runs',
    SCHEDULER,
    'staying.every(({ build }) => build !== wanted.build)',
    'staying.length === 0',
  ),
  mutant(
    'restore a route before an instance serves it',
    'src/platform/routes/owned-routes.ts',
    '[stable, ...outgoing].map',
    '[stable].map',
  ),
  mutant(
    'serve an internal route on the public port',
    'src/slice/route-table/route-finder.ts',
    'const end = colon < 0 ? host.length : colon',
    'const end = host.length',
  ),
  mutant(
    'route by the desired revision alone',
    'src/platform/routes/owned-routes.ts',
    '[desired, stable, ',
    '[desired, ',
  ),
  mutant(
    'let a new route hide one that works',
    'src/platform/routes/routes.ts',
    'isProvisional && !candidate.isServed',
    'isProvisional && !isWanted && !candidate.isServed',
  ),
  mutant(
    'give credentials to the desired revision alone',
    'src/platform/services/service-view.ts',
    'records).some(isClient)',
    'records).slice(0, 1).some(isClient)',
  ),
  mutant(
    'apply the cache options of a revision on trial',
    'src/cache/settings-registry.ts',
    'stable.digests.includes(digest) ||',
    'stable.digests.length > 0 ||',
  ),
  mutant(
    "start an instance on the newest Java instead of its revision's",
    'src/platform/agent/preparation.driver.ts',
    'java: javaOf(slice)',
    'java: slice.java',
  ),
  mutant(
    'trust a worker without a health check after five seconds',
    'src/platform/scheduler/rollout.ts',
    'isNew && health?.isWorker',
    'isNew && health === undefined',
  ),
]

export { serviceOwner } from './agent/instance-token.ts'
export { LEASE_MS, requiredServices } from './agent/workloads.ts'
export { BUNDLED_ROUTER } from './blueprint/index.ts'
export { withRestoredDirectories } from './data/backed-up.ts'
export { decodeDirectories } from './data/directory-list.ts'
export { artifactsInUse } from './deployments/artifacts-in-use.ts'
export type { Author } from './deployments/checks.ts'
export { outcomeOf, rollbackRevisionOf } from './deployments/history-view.ts'
export { resolveSliceConfig } from './deployments/instance-settings.ts'
export { runningBuilds } from './deployments/running-builds.ts'
export { runningJars } from './deployments/running-jars.ts'
export { pinsIn, secretsFor, versionKey } from './deployments/secret-versions.ts'
export type { PlatformRefusal } from './refusal.ts'
export { type MetricsTarget, metricsTargetsOf } from './routes/metrics-targets.ts'
export { type RouteHost, routeHostsOf } from './routes/route-hosts.ts'
export {
  listedRoutes,
  parseRouteQuery,
  testRoute,
} from './routes/route-list.ts'
export { takeoverWarnings } from './routes/takeover-warnings.ts'
export { isLeader } from './scheduler/leader.ts'
export { withSoleNodes } from './scheduler/sole-node.ts'
export { replacementFor } from './services/bundled-version.ts'
export { descriptorOf } from './services/descriptors.ts'
export { setMinVersion } from './services/min-version.ts'
export { completeUpgrade, withNodeRolledBack, withNodeUpgraded } from './services/service-change.ts'
export type { ServiceHost, ServiceSetup } from './services/service-host.ts'
export { serviceSecretOf } from './services/service-view.ts'
export { generationKey } from './state/generations.ts'
export {
  BLUEPRINTS,
  CLIENT_KEYS,
  type ClientKeyRecord,
  DIRECTORIES,
  decodeBlueprintRecord,
  decodeRecord,
  GENERATIONS,
  type GenerationRecord,
  HOLD,
  INSTANCE_KEY,
  OLD_SECRETS,
  PLATFORM,
  SECRETS,
  SERVICES,
  type ServiceRecord,
  sliceOf,
  TASKS,
} from './state/records.ts'
export type { HttpsReport, InstanceReport } from './state/report.ts'
export { decodeRecords } from './state/state.driver.ts'
export { restoredTask, taskKeysOf } from './tasks/task-backup.ts'

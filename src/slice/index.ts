export {
  type AdminAlias,
  type AdminCall,
  type AdminMethod,
  AdminMethodInfo,
  AdminProgress,
  type AdminRefusal,
  type AdminSpec,
  type Audit,
  adminSpec,
  type Download,
  defineAdminMethod,
  describeIssues,
  describeLimit,
  HttpMethod,
  type Immutable,
  invalidInputsOf,
  type JsonSchema,
  jsonSchemaOf,
  type WriteAudit,
} from './admin-method.ts'
export { parseSliceArtifact } from './artifact.ts'
export type {
  AdvisoryAlert,
  ArtifactChange,
  AuditEvent,
  AuditRecorder,
  EventStamp,
} from './audit.ts'
export type {
  Exchange,
  HttpHandler,
  HttpMounts,
  InlineContext,
  Log,
  Metrics,
} from './context.ts'
export {
  defineMethod,
  defineSlice,
  type MethodsFor,
  methodClient,
  type SchemaIssue,
  type Slice,
  type SliceSettings,
} from './definition.ts'
export type {
  Hosting,
  MemberDisk,
  PinnedJar,
  Reclaim,
  RunningBuild,
  RunningJar,
  VersionRefusal,
} from './hosting.ts'
export { type LifecycleInput, limitMsOf, type SliceState, step } from './lifecycle.ts'
export {
  foldLine,
  formatManifest,
  MANIFEST_PATH,
  parseAttributes,
  parseManifest,
  SERVICE_GROUP,
  type SliceManifest,
} from './manifest.ts'
export {
  ACTIONS,
  type Action,
  createPrincipal,
  describePermission,
  intersect,
  isForArtifact,
  mayMonitor,
  maySomewhere,
  type Permission,
  PermissionIndex,
  type Principal,
  type Target,
  targetOf,
} from './principal.ts'
export type { InvalidInput, Problem } from './problem.ts'
export type { Remote, RemoteCause, RemoteFailure, RemoteResponse, Remotes } from './remotes.ts'
export type {
  AdvisoryQuery,
  ArtifactLocations,
  ClassPathQuery,
  IndexerReport,
  RecentFilesQuery,
  RecentFilesReport,
  RepositoryHost,
  RepositoryMethods,
  RepositoryRight,
  ResolvedClassPath,
  UpstreamReports,
} from './repository.ts'
export { boolean, durationWithUnit, integer, quantity } from './setting-types.ts'
export {
  isSameName,
  readSettings,
  SETTINGS_VENDOR,
  settingsSchema,
  suggestion,
} from './settings.ts'

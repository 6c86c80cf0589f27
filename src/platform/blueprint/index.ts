export { parseSliceArtifact } from '../../slice/index.ts'
export { NAME as SLICE_NAME, NAME_LENGTH_MAX, sliceNameOf } from './artifact.ts'
export type { Autoscaling } from './autoscaling.ts'
export { chooseSlice, unknownPortIn } from './before-rollout.ts'
export * from './blueprint.ts'
export type { Fault } from './fault.ts'
export type * from './instance.ts'
export { normalizeBlueprint } from './normalized-blueprint.ts'
export {
  examineBlueprint,
  type FaultAt,
  type ParsedBlueprint,
  parseBlueprint,
  readBlueprintTable,
  sortByLine,
} from './parse.ts'
export { canonicalRoutes, type RegisteredRoute, registeredRoutes } from './registered-route.ts'
export { reservedName } from './reserved-name.ts'
export { BUNDLED_ROUTER, type Route, type RoutedCall, routingKeyOf } from './route.ts'
export { type RoutePattern, routeKey, routeText } from './route-pattern.ts'
export { secretOf, secretsBelow } from './secret.ts'
export { DEFAULT_STOP_TIMEOUT_MS, keyOf, type SliceSpec } from './slice-spec.ts'

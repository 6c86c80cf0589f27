export type {
  BoundListener,
  Certificate,
  LinkSettings,
  NodeTls,
  RoutingStatus,
  ServiceEnvironment,
  ServiceStatus,
  ServiceToken,
  ServiceView,
} from 'aether/slice'
export {
  DESCRIPTOR_PATH,
  fillTemplate,
  type Listener,
  parseDescriptor,
  type ServiceDescriptor,
} from './descriptor.ts'
export { INTERNAL_LISTENER, isRouter, servesInternalRoutes } from './internal-listener.ts'
export { JsonValue, methodInput } from './method-input.ts'
export { Panel, type PanelAction, type PanelField, type PanelView } from './panel.ts'
export { HOLDERS_MAX, type PlacedProcess, type Placement } from './placement.ts'
export { describePlainRefusal, forbiddenResponse } from './plain-refusal.ts'
export { JobReport, readServiceReport } from './report.ts'
export {
  isGiven,
  isReloaded,
  type SettingValues,
  schemaOfSettings,
  validSettings,
} from './settings.ts'
export { TokenCheck, type TokenRefusal } from './token-check.ts'

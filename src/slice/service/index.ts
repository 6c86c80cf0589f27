export type {
  BoundListener,
  Certificate,
  RoutingStatus,
  ServiceEnvironment,
  ServiceReport,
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
export { HOLDERS_MAX, type PlacedProcess, type Placement } from './placement.ts'
export {
  isGiven,
  isReloaded,
  PORT_MAX,
  type SettingValues,
  schemaOfSettings,
} from './settings.ts'

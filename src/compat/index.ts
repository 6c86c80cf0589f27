export { callReleasedAdmin } from './released-admin.ts'
export {
  fromReleasedPlacement,
  placementKeyOf,
  type ReleasedHostFields,
  releasedHostFields,
  releasedStatusOf,
  toReleasedPlacement,
} from './released-formats.ts'
export { releasedConfiguration, releasedDescriptor } from './released-services.ts'

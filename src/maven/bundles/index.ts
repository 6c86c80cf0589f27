/**
 * Bundles for air-gapped networks: records the files that sites need, and exports and imports
 * parts.
 */
export { Mirror } from './mirror.ts'
export type { FrameContents } from './part-import.ts'
export type { Task } from './site-boms.ts'
export { recordingName } from './site-store.ts'
export type { ProjectLines } from './wanted-files.ts'

export type { KeyStatus } from './key-status.ts'

export type { MoveStatus } from './move-meter.ts'
export type { LocalData } from './move-reporter.ts'
export { Moves } from './moves.ts'

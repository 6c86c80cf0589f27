export * from './request-target.ts'
export * from './route-finder.ts'
export type * from './route-table.ts'
export * from './traffic.ts'

export * from './request-target.ts'
export * from './route-finder.ts'
export * from './route-table.ts'
export * from './traffic.ts'

export { parseTarget } from './proxy/request-target.ts'
export {
  type Answered,
  addTraffic,
  DURATIONS_S,
  nameOfTraffic,
  type RouteTraffic,
} from './stats/traffic.ts'
export type { Certificate, Edge } from './table/edge.ts'
export { type Route, RouteFinder, type RouteTable, type Target } from './table/route-table.ts'

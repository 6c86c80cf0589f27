export {
  type CacheMember,
  type CachePlacement,
  type CachesReport,
  REPLICAS_MAX,
} from './cache-placement.ts'
export { folderOf } from './persistent/index.ts'
export type { CacheServiceConfig, ClusterView, KnownToken } from './service-config.ts'

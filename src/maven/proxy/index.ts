/**
 * Repositories of upstreams: who is asked, what their answers mean, and the copies that are
 * kept.
 */

export { isBelow, reasonNotToAsk } from '../repositories/upstream-policy.ts'
export type { ArrivingFile } from './arriving-file.ts'
export { ArtifactSources } from './artifact-sources.ts'
export { CacheImport } from './cache-import.ts'
export { classify } from './classification.ts'
export { type ConnectionTestParts, testConnection } from './connection-test.ts'
export { declareAbsent } from './offline-answers.ts'
export { ProxyCache } from './proxy-cache.ts'
export type { SharedBody } from './shared-body.ts'
export { hasPassed, seenVia, viaOf } from './via.ts'

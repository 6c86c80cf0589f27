/**
 * Proxy repositories: selecting upstreams, interpreting their responses, and caching their files.
 */

export { isBelow, reasonNotToRequest } from '../repositories/upstream-policy.ts'
export type { ArrivingFile } from './arriving-file.ts'
export { ArtifactSources } from './artifact-sources.ts'
export { CacheImport } from './cache-import.ts'
export { ClaimCheck } from './claim-check.ts'
export { classify } from './classification.ts'
export { type ConnectionTestParts, testConnection } from './connection-test.ts'
export { declareAbsent } from './offline-answers.ts'
export { Proxies } from './proxies.ts'
export type { SharedBody } from './shared-body.ts'
export { hasPassed, viaOf, withVia } from './via.ts'

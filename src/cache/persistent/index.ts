export { type Journal, JournaledCache } from './journaled-cache.ts'

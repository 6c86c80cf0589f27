export { folderOf } from './file-name.ts'
export { type Journal, JournaledCache } from './journaled-cache.ts'

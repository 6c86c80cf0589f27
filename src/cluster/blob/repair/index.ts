export { ChunkCatalog } from './chunk-catalog.ts'

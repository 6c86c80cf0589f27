export type { BlobMap } from './blob-map.ts'
export { ChunkPlacement, PARTITIONS } from './chunk-placement.ts'
export { isOffloadedValue, REFERENCE_SPACE } from './chunk-reference.ts'
export {
  decodeReferences,
  isGenerationKey,
  MANIFEST_SPACE,
  pageKey,
  piecesOf,
  REFERENCES_KEY,
  referencedChunks,
} from './manifest.ts'

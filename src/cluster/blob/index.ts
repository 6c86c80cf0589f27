export {
  decodeReferences,
  MANIFEST_SPACE,
  piecesOf,
  REFERENCES_KEY,
  referencedChunks,
} from './manifest.ts'

export { decodeReferences, MANIFEST_SPACE, piecesOf, REFERENCES_KEY } from './manifest.ts'

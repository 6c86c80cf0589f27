export { HOLDS_MAX, segmentLength } from './chunk-request.ts'
export { type KeptChunk, OutgoingMemory } from './outgoing-memory.ts'

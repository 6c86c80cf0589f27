export { HOLDS_MAX, segmentLength } from './chunk-question.ts'
export { type KeptChunk, OutgoingMemory } from './outgoing-memory.ts'

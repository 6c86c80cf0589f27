export { segmentLength } from './chunk-question.ts'
export { type KeptChunk, OutgoingMemory } from './outgoing-memory.ts'

export { CONTEXT_MOUNT, CONTEXT_PROTOCOL } from './protocol.ts'

export {
  CALL_BYTES_MAX,
  CALL_HEADER,
  type CallFailure,
  DEADLINE_HEADER,
  parseWaitMs,
  problemOf,
} from './failure.ts'
export { FRAME_PROTOCOL, MULTIPLEXER_PROTOCOL } from './protocols.ts'

export {
  CALL_BYTES_MAX,
  CALL_HEADER,
  type CallFailure,
  DEADLINE_HEADER,
  FRAME_PROTOCOL,
  parseWaitMs,
  problemOf,
} from './failure.ts'

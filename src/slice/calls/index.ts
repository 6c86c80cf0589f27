export {
  CALL_BYTES_MAX,
  CALL_HEADER,
  type CallFailure,
  DEADLINE_HEADER,
  FRAME_PROTOCOL,
  problemOf,
  waitMsOf,
} from './failure.ts'

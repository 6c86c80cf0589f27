/** Error replies that many commands share, with the wording of Redis. */

export const WRONG_TYPE = 'WRONGTYPE Operation against a key holding the wrong kind of value'
export const SYNTAX = 'ERR syntax error'
export const NO_INTEGER = 'ERR value is not an integer or out of range'
export const NO_KEY = 'ERR no such key'
export const INVALID_OFFSET = 'ERR bit offset is not an integer or out of range'

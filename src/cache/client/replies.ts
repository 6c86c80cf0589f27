import type { ReplyError, ReplyValue } from '../redis/index.ts'

/** Returns a string reply as text, or undefined for any other reply. */
export function textIn(reply: ReplyValue): string | undefined {
  return reply instanceof Uint8Array ? `${Buffer.from(reply)}` : undefined
}

/** Returns the code with which every Redis error begins, such as `ERR`. */
export function errorCodeOf({ message }: ReplyError): string {
  const [code = ''] = message.split(' ', 1)
  return code
}

/** Returns the message of a Redis error without its code. */
export function errorDetailOf({ message }: ReplyError): string {
  return message.replace(/^[A-Z]+ /, '')
}

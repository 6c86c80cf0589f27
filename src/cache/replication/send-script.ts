import { type Argument, type LoadedScript, ReplyError, type ReplyValue } from '../redis/index.ts'

type Link = { request(args: readonly Argument[], onReply: (reply: ReplyValue) => void): void }

/** Loads a script on another process. One of 0.8.0 or older accepts it only without the space. */
export function sendScript(link: Link, { source, space }: LoadedScript): void {
  const request = ['aether.script', source]
  link.request(space === undefined ? request : [...request, space], (reply) => {
    if (reply instanceof ReplyError && space !== undefined) link.request(request, () => {})
  })
}

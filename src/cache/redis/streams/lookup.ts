import type { Span } from '../../engine.ts'
import type { Collection } from '../collections/collection.ts'
import type { Client } from '../server/client.ts'
import { copyOf, decodeUtf8, STREAM } from '../values.ts'
import { Group } from './group.ts'
import { Stream } from './stream.ts'

/** Returns the key's stream. Replies with an error and returns undefined for another type. */
export function streamAt(client: Client, key = client.arg(1)): Stream | undefined {
  const items = client.collection(key, STREAM)
  return items === undefined ? undefined : new Stream(items)
}

export type GroupedStream = { readonly stream: Stream; readonly group: Group }

/**
 * Returns the group that the argument after the key names. Replies with an error and returns
 * undefined if the group is missing. If `items` is undefined, an error was already sent.
 */
export function groupAt(client: Client, items: Collection | undefined): GroupedStream | undefined {
  if (items === undefined) return undefined
  const [key, name] = [client.arg(1), client.arg(2)]
  const grouped = findGroup(items, name)
  if (grouped === undefined) return client.reply.error(noKeyOrGroupError(key, name))
  return grouped
}

export function findGroup(items: Collection, name: Span): GroupedStream | undefined {
  const stream = new Stream(items)
  const group = Group.find(stream, copyOf(name))
  return group === undefined ? undefined : { stream, group }
}

export function noKeyOrGroupError(key: Span, group: Span): string {
  return `NOGROUP No such key '${decodeUtf8(key)}' or consumer group '${decodeUtf8(group)}'`
}

/** Returns the NOGROUP error in the wording of XGROUP and XINFO. */
export function noGroupError(key: Span, group: Span): string {
  return `NOGROUP No such consumer group '${decodeUtf8(group)}' for key name '${decodeUtf8(key)}'`
}

/**
 * Many vendors put the customer's key into the path of their repository's URL, so only
 * administrators may see that path. Others get the host, and an `upstreamDigest`.
 */
import { decodePath } from './text.ts'

const HIDDEN = '...'

const URL_PARTS = /^(\w+:\/\/)(?:[^/?#]*@)?([^/?#]*)(.*)$/s

/** Paths without a key: none, and those of Maven Central and Gradle's plugin portal. */
const STANDARD_PATH = /^(?:\/maven2|\/m2)?\/?$/

type Reader = { may(action: 'administer'): boolean }

/** Returns the URL as `reader` may see it. Texts for build logs and the node's log have no reader. */
export function showUpstreamUrl(url: string, reader?: Reader): string {
  if (reader?.may('administer')) return url
  // An import may have recorded any text as a file's origin.
  const [, scheme = '', host = '', rest = url] = URL_PARTS.exec(url) ?? []
  return `${scheme}${host}${STANDARD_PATH.test(rest) ? rest : `/${HIDDEN}`}`
}

/** Reports whether `showUpstreamUrl` has removed the path of this URL. */
export function hasHiddenPath(url: string): boolean {
  return url.endsWith(`/${HIDDEN}`)
}

/** Length from which a path segment may be a key. Shorter ones are words, such as `maven`. */
const KEY_LENGTH_MIN = 8

/** Longer segments of the usual layouts, which are also words in the upstreams' messages. */
const LAYOUT_WORD = /^(?:repository|repositories|artifactory|releases|snapshots)$/i

/** Removes the path of `url` from an upstream's own message, which often repeats the request. */
export function withoutUpstreamPath(message: string, url: string): string {
  const path = URL.canParse(url) ? new URL(url).pathname.slice(1) : ''
  const secrets = [path, decodePath(path)].flatMap((text) => [
    ...(text === '' ? [] : [`(?<=/)${RegExp.escape(text)}(?![\\w-])`]),
    ...text
      .split('/')
      .filter((segment) => segment.length >= KEY_LENGTH_MIN && !LAYOUT_WORD.test(segment))
      .map((segment) => RegExp.escape(segment)),
  ])
  return secrets.length === 0 ? message : message.replace(RegExp(secrets.join('|'), 'gi'), HIDDEN)
}

/** Parses the text that users type or paste into a search. */
import { parseStackFrames } from '../../base/stack-frames.ts'
import { parseLayout } from '../model/layout.ts'
import { baseVersionOf } from '../model/version.ts'

export type Query =
  | { readonly kind: 'checksum'; readonly hex: string }
  | ({ readonly kind: 'coordinates' } & WantedArtifact)
  | {
      /** `class` means that the text looks like a class name, so class matches rank first. */
      readonly kind: 'words' | 'class'
      /** The search words, in lowercase. */
      readonly words: readonly string[]
      readonly className: WantedClass | undefined
    }

/** The coordinates to search for. Either id may be incomplete or empty. */
export type WantedArtifact = {
  readonly groupId: string
  readonly artifactId: string
  readonly version: string | undefined
}

/**
 * The class to search for, in lowercase: a prefix of its simple name, and a part of its package.
 */
export type WantedClass = { readonly name: string; readonly inPackage: string }

/** Maximum number of words. Each is matched against every artifact. */
const WORDS_MAX = 12

/**
 * Minimum length of a class name prefix that has no package. A shorter prefix matches thousands of
 * classes.
 */
const CLASS_LENGTH_MIN = 3

/**
 * Parses any text. Text that is not a checksum, a class name or coordinates becomes a word search.
 */
export function parseQuery(input: string): Query {
  // Collapse wildcards, replace typographic quotes with plain quotes, and drop invisible
  // characters.
  const text = input
    .replace(/\*+/g, '*')
    .replace(/[\u201c\u201d]/g, '"')
    .replace(/[\u2018\u2019]/g, "'")
    .replace(/\p{Cf}/gu, '')
    .trim()
  const [, hex] = CHECKSUM.exec(text) ?? []
  if (hex !== undefined) return { kind: 'checksum', hex: hex.toLowerCase() }
  const topLevelClass = extractClass(text)
  const artifact = topLevelClass === undefined ? parseCoordinates(text) : undefined
  if (artifact !== undefined) return { kind: 'coordinates', ...artifact }
  const words = (topLevelClass ?? text)
    .toLowerCase()
    .split(/[\s:/,;"']+/)
    .filter((word) => word !== '')
    .slice(0, WORDS_MAX)
  const className = parseClassName(topLevelClass ?? text)
  const isClass = topLevelClass !== undefined && className !== undefined
  return { kind: isClass ? 'class' : 'words', words, className }
}

/** A SHA-1 or SHA-256, also with a prefix such as `sha256:`, or as a line of `sha1sum` output. */
const CHECKSUM = /^(?:sha-?(?:1|256)\s?[:=]?\s?)?([0-9a-f]{64}|[0-9a-f]{40})(?:\s+\S+)?$/i

/** Extracts the top-level class from a class name, import, class file, error or stack frame. */
function extractClass(text: string): string | undefined {
  const [, missing] = /(?:ClassNotFoundException|NoClassDefFoundError): +(\S+)/.exec(text) ?? []
  const [frame] = parseStackFrames(text)
  const name = (missing ?? frame?.className ?? text)
    .replace(/^import +(?:static +)?/, '')
    .replaceAll('/', '.')
  return CLASS_NAME.exec(name)?.[1]
}

/** A class name with an optional package. A member or nested class after it is not captured. */
const CLASS_NAME = /^((?:[\p{Ll}_][\p{L}\d_]*\.)*\p{Lu}[\p{L}\d_]*)(?:[.$#][\p{L}\d_.$*]*)?;?$/u

function parseClassName(text: string): WantedClass | undefined {
  const dot = text.lastIndexOf('.')
  const name = text.slice(dot + 1).toLowerCase()
  if (!/^[\p{L}\d_.]{1,255}$/u.test(text) || name === '') return undefined
  if (name.length < CLASS_LENGTH_MIN && dot < 0) return undefined
  const inPackage = dot < 0 ? '' : text.slice(0, dot).toLowerCase()
  return { name, inPackage }
}

/** The parsers for each notation of coordinates. The first that matches wins. */
const NOTATIONS = [
  parseXml,
  parsePackageUrl,
  parseSbt,
  parseNamedFields,
  parseNameAndVersion,
  parseColonNotation,
  parsePath,
  parseFileName,
]

function parseCoordinates(text: string): WantedArtifact | undefined {
  for (const parse of NOTATIONS) {
    const [groupId = '', artifactId = '', version] = parse(text) ?? []
    if (groupId === '' && artifactId === '') continue
    // Ignore a property, range or placeholder, since it names no version to look up.
    const isLiteral = version !== undefined && /^\w[\w.+-]{0,200}(?<!\+)$/.test(version)
    return { groupId, artifactId, version: isLiteral ? baseVersionOf(version) : undefined }
  }
  return undefined
}

/** The groupId, artifactId and version, or undefined if the notation does not match. */
type ParsedCoordinates = readonly (string | undefined)[] | undefined

/** Parses Maven's `<dependency>`, `<plugin>` or `<parent>`. */
function parseXml(text: string): ParsedCoordinates {
  const withoutExclusions = text.replace(/<exclusions>.*?(?:<\/exclusions>|$)/gs, '')
  return ['groupId', 'artifactId', 'version'].map(
    (name) => new RegExp(`<${name}>\\s*([^<\\s$]+)\\s*<`).exec(withoutExclusions)?.[1],
  )
}

function parsePackageUrl(text: string): ParsedCoordinates {
  const found = /pkg:maven\/([\w.-]+)\/([\w.-]*)(?:@([^?#\s"']+))?/i.exec(text)
  if (found === null) return undefined
  const [, groupId, artifactId, version] = found
  return [groupId, artifactId, version?.replace(/%2b/gi, '+')]
}

/** Parses sbt's notation. With `%%` the artifactId has no Scala suffix, and matches as a prefix. */
function parseSbt(text: string): ParsedCoordinates {
  return /"([\w.-]+)"\s*%{1,3}\s*"([\w.-]+)"(?:\s*%\s*"([^"]+)")?/.exec(text)?.slice(1)
}

/** Parses named fields: Gradle's `group: 'g', name: 'a'`, version catalogs, Ivy and Grape. */
function parseNamedFields(text: string): ParsedCoordinates {
  const field = (names: string) =>
    new RegExp(`\\b(?:${names})\\s*[:=]\\s*["']([^"']+)["']`).exec(text)?.[1]
  const name = field('name|module|artifact')
  const version = field('version|rev')
  if (name?.includes(':')) return [...name.split(':', 2), version]
  const group = field('group|org')
  if (group === undefined || name === undefined) return undefined
  return [group, name, version]
}

/**
 * Parses `log4j-core:2.14.1`. If the name has a dot, the version needs a dot too: in `com.acme:3d`,
 * the second part is an artifactId.
 */
function parseNameAndVersion(text: string): ParsedCoordinates {
  const found = /^([\w.-]+):(\d+\.[\w.+-]*)$/.exec(text) ?? /^([\w-]+):(\d[\w+-]*)$/.exec(text)
  if (found === null) return undefined
  const [, artifactId, version] = found
  return ['', artifactId, version?.replace(/\.$/, '')]
}

/** The types that may precede the version in Maven's notation, as in `g:a:jar:1.0:compile`. */
const TYPES = /^(?:jar|pom|war|ear|aar|zip|bundle|test-jar|maven-plugin|tar\.gz)$/

const QUOTED_COORDINATES = /["']([\w.-]+:[\w.:-][^\s"']*)["']/
const UNQUOTED_COORDINATES = /(?<![\w.-])([\w.-]+:[\w.:-][^\s"'(),]*)/

/** A groupId or an artifactId alone: `g:` or `:a`. */
const SINGLE_ID = /^([\w.-]+:|:[\w.-]+)$/

/** Parses `g:a:v`, whether alone, in quotes, or within a line of build output. */
function parseColonNotation(text: string): ParsedCoordinates {
  const found =
    QUOTED_COORDINATES.exec(text) ?? UNQUOTED_COORDINATES.exec(text) ?? SINGLE_ID.exec(text)
  const [notation = ''] = found?.[1]?.split('@') ?? []
  const [groupId, artifactId, ...rest] = notation.replace(/:{2,}/g, ':').split(':')
  const hasType = TYPES.test(rest[0] ?? '')
  const version = hasType ? rest.find((part) => /^\d/.test(part)) : rest[0]
  return [groupId, artifactId, version?.replace(/\.$/, '')]
}

/** Parses a file's URL in a repository, or its path in `~/.m2`. */
function parsePath(text: string): ParsedCoordinates {
  const path = text.replaceAll('\\', '/').replace(REPOSITORY_ROOT, '')
  const layout = /^\S{1,1024}$/.test(path) ? parseLayout(path) : undefined
  if (layout?.kind !== 'artifact') return undefined
  return [layout.coordinates.groupId, layout.coordinates.artifactId, layout.baseVersion]
}

/** The part of a URL or local path that precedes Maven's layout. */
const REPOSITORY_ROOT = /^.*?(?:\.m2\/repository|\/repository\/[^/]+|\/maven2)\/|^\//

function parseFileName(text: string): ParsedCoordinates {
  const [, name, version] = /^([\w.-]{1,200}?)-(\d[\w.+-]*)\.(?:jar|pom|war|aar)$/.exec(text) ?? []
  return ['', name, version?.replace(/-(?:sources|javadoc|tests)$/, '')]
}

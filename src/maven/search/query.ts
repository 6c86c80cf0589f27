/** Reads what people type or paste into a search. Pure. */
import { parseLayout } from '../model/layout.ts'
import { baseVersionOf } from '../model/version.ts'

export type Query =
  | { readonly kind: 'checksum'; readonly hex: string }
  | ({ readonly kind: 'coordinates' } & WantedArtifact)
  | {
      /** `class`: it looks like a class, so classes come first. */
      readonly kind: 'words' | 'class'
      /** In lower case. */
      readonly words: readonly string[]
      readonly className: WantedClass | undefined
    }

/** Either id may be incomplete or empty. */
export type WantedArtifact = {
  readonly groupId: string
  readonly artifactId: string
  readonly version: string | undefined
}

/** In lower case: the beginning of the simple name, and a part of the package. */
export type WantedClass = { readonly name: string; readonly inPackage: string }

/** Each word is looked for in every artifact. */
const WORDS_MAX = 12

/** Shorter beginnings match thousands of classes. */
const CLASS_LENGTH_MIN = 3

/** Takes any text: what is nothing else is words. */
export function parseQuery(given: string): Query {
  // Typographic quotes count as plain ones.
  const text = given
    .replace(/\*+/g, '*')
    .replace(/[\u201c\u201d]/g, '"')
    .replace(/[\u2018\u2019]/g, "'")
    .replace(/\p{Cf}/gu, '')
    .trim()
  const [, hex] = CHECKSUM.exec(text) ?? []
  if (hex !== undefined) return { kind: 'checksum', hex: hex.toLowerCase() }
  const named = classIn(text)
  const artifact = named === undefined ? artifactIn(text) : undefined
  if (artifact !== undefined) return { kind: 'coordinates', ...artifact }
  const words = (named ?? text)
    .toLowerCase()
    .split(/[\s:/,;"']+/)
    .filter((word) => word !== '')
    .slice(0, WORDS_MAX)
  const className = wantedClass(named ?? text)
  return { kind: named !== undefined && className ? 'class' : 'words', words, className }
}

/** Also as `sha256:…`, and as a line of `sha1sum`. */
const CHECKSUM = /^(?:sha-?(?:1|256)\s?[:=]?\s?)?([0-9a-f]{64}|[0-9a-f]{40})(?:\s+\S+)?$/i

/** The top-level class of a name, an import, a class file or an error of the class loader. */
function classIn(text: string): string | undefined {
  const [, missing] = /(?:ClassNotFoundException|NoClassDefFoundError): +(\S+)/.exec(text) ?? []
  const name = (missing ?? text).replace(/^import +(?:static +)?/, '').replaceAll('/', '.')
  return /^((?:[\p{Ll}_][\p{L}\d_]*\.)*\p{Lu}[\p{L}\d_]*)(?:[.$#][\p{L}\d_.$*]*)?;?$/u.exec(
    name,
  )?.[1]
}

function wantedClass(text: string): WantedClass | undefined {
  const dot = text.lastIndexOf('.')
  const name = text.slice(dot + 1).toLowerCase()
  if (!/^[\p{L}\d_.]{1,255}$/u.test(text) || name === '') return undefined
  if (name.length < CLASS_LENGTH_MIN && dot < 0) return undefined
  return { name, inPackage: text.slice(0, Math.max(0, dot)).toLowerCase() }
}

/** The first notation that fits counts. */
const NOTATIONS = [
  inXml,
  inPackageUrl,
  inSbt,
  inNamedFields,
  inNameAndVersion,
  inColons,
  inPath,
  inFileName,
]

function artifactIn(text: string): WantedArtifact | undefined {
  for (const read of NOTATIONS) {
    const [groupId = '', artifactId = '', version] = read(text) ?? []
    if (groupId === '' && artifactId === '') continue
    // A property, a range or a placeholder stands for no version that could be looked up.
    const isLiteral = version !== undefined && /^\w[\w.+-]{0,200}(?<!\+)$/.test(version)
    return { groupId, artifactId, version: isLiteral ? baseVersionOf(version) : undefined }
  }
  return undefined
}

/** GroupId, artifactId and version. */
type Parts = readonly (string | undefined)[] | undefined

/** Maven's `<dependency>`, `<plugin>` or `<parent>`. */
function inXml(text: string): Parts {
  const own = text.replace(/<exclusions>.*?(?:<\/exclusions>|$)/gs, '')
  return ['groupId', 'artifactId', 'version'].map(
    (name) => new RegExp(`<${name}>\\s*([^<\\s$]+)\\s*<`).exec(own)?.[1],
  )
}

function inPackageUrl(text: string): Parts {
  const found = /pkg:maven\/([\w.-]+)\/([\w.-]*)(?:@([^?#\s"']+))?/i.exec(text)
  return found ? [found[1], found[2], found[3]?.replace(/%2b/gi, '+')] : undefined
}

/** With `%%` the artifactId lacks the version of Scala, and is found as the beginning of one. */
function inSbt(text: string): Parts {
  return /"([\w.-]+)"\s*%{1,3}\s*"([\w.-]+)"(?:\s*%\s*"([^"]+)")?/.exec(text)?.slice(1)
}

/** Gradle's `group: 'g', name: 'a'`, its version catalogs, Ivy and Grape. */
function inNamedFields(text: string): Parts {
  const field = (names: string) =>
    new RegExp(`\\b(?:${names})\\s*[:=]\\s*["']([^"']+)["']`).exec(text)?.[1]
  const [name, version] = [field('name|module|artifact'), field('version|rev')]
  if (name?.includes(':')) return [...name.split(':', 2), version]
  const group = field('group|org')
  return group === undefined || name === undefined ? undefined : [group, name, version]
}

/** `log4j-core:2.14.1`. After a dotted name, `2` or `3d` is the beginning of an artifactId. */
function inNameAndVersion(text: string): Parts {
  const found = /^([\w.-]+):(\d+\.[\w.+-]*)$/.exec(text) ?? /^([\w-]+):(\d[\w+-]*)$/.exec(text)
  return found ? ['', found[1], found[2]?.replace(/\.$/, '')] : undefined
}

/** Between the artifactId and the version, these are Maven's order: `g:a:jar:1.0:compile`. */
const TYPES = /^(?:jar|pom|war|ear|aar|zip|bundle|test-jar|maven-plugin|tar\.gz)$/

/** `g:a:v` in all its forms: alone, in quotes, or in a line of a build's output. */
function inColons(text: string): Parts {
  const found =
    /["']([\w.-]+:[\w.:-][^\s"']*)["']/.exec(text) ??
    /(?<![\w.-])([\w.-]+:[\w.:-][^\s"'(),]*)/.exec(text) ??
    /^([\w.-]+:|:[\w.-]+)$/.exec(text)
  const [notation = ''] = found?.[1]?.split('@') ?? []
  const [groupId, artifactId, ...rest] = notation.replace(/:{2,}/g, ':').split(':')
  const version = TYPES.test(rest[0] ?? '') ? rest.find((it) => /^\d/.test(it)) : rest[0]
  return [groupId, artifactId, version?.replace(/\.$/, '')]
}

/** The URL of a file in a repository, or its path in `~/.m2`. */
function inPath(text: string): Parts {
  const path = text.replaceAll('\\', '/').replace(REPOSITORY_ROOT, '')
  const layout = /^\S{1,1024}$/.test(path) ? parseLayout(path) : undefined
  if (layout?.kind !== 'artifact') return undefined
  return [layout.coordinates.groupId, layout.coordinates.artifactId, layout.baseVersion]
}

const REPOSITORY_ROOT = /^.*?(?:\.m2\/repository|\/repository\/[^/]+|\/maven2)\/|^\//

function inFileName(text: string): Parts {
  const [, name, version] = /^([\w.-]{1,200}?)-(\d[\w.+-]*)\.(?:jar|pom|war|aar)$/.exec(text) ?? []
  return ['', name, version?.replace(/-(?:sources|javadoc|tests)$/, '')]
}

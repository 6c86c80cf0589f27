/** Types and formatting functions shared by the settings snippets of all build tools. */

export const BUILD_TOOLS = ['maven', 'gradle', 'gradle-kotlin', 'sbt'] as const
export type BuildTool = (typeof BUILD_TOOLS)[number]

/** Default server id in build settings. */
export const DEFAULT_ID = 'aether'

/**
 * Returns the id in a tool's settings. Gradle and sbt derive property and file names from it, so
 * `nexus-releases` becomes `nexusReleases`.
 */
export function idFor(tool: BuildTool, id: string): string {
  if (tool === 'maven') return id
  const camelCase = id.replace(/[^a-z0-9]+([a-z0-9]?)/gi, (_, next: string) => next.toUpperCase())
  return /^[a-z]/i.test(camelCase) ? camelCase : DEFAULT_ID + camelCase
}

/** Maven's `mirrorOf` pattern for all remote repositories. */
export const ALL_EXTERNAL = 'external:*'

/**
 * The proxy repositories in `public` that the user may read, and that serve their whole upstream.
 */
export type PublicProxies = {
  /** Whether one of the repositories proxies Maven Central. */
  readonly hasCentral: boolean
  /** The URLs of the upstreams that need no credentials, as far as the user may see them. */
  readonly urls: readonly string[]
  /** The `upstreamDigest` of each such upstream. The previous release sends only `urls`. */
  readonly digests?: readonly string[] | undefined
  /** The name of the build cache, if the user may read exactly one. */
  readonly buildCache?: string | undefined
}

export const NO_PROXIES: PublicProxies = { hasCentral: false, urls: [] }

export type BuildAccess = {
  readonly id: string
  /** The URL at which builds reach the node. */
  readonly baseUrl: string
  /** Anonymous permissions. The snippets include credentials for whatever needs a token. */
  readonly mayRead: boolean
  readonly mayDeploy: boolean
  /** The token, for the user's own files. It is never written to a project's files. */
  readonly token?: string | undefined
  /** The realm of the server's authentication challenge, which sbt matches. */
  readonly realm?: string | undefined
  /**
   * The repositories that the user has chosen to redirect to this server, as a `mirrorOf` pattern.
   */
  readonly mirrorOf?: string | undefined
  /** Whether Maven's settings enable parallel downloads. */
  readonly isParallel?: boolean | undefined
  readonly proxies: PublicProxies
}

export type SetupSnippet = {
  readonly file: string
  readonly purpose: string
  readonly text: string
  /**
   * Role of the snippet. The `user` and `essential` snippets together suffice to resolve and
   * publish.
   */
  readonly kind: 'user' | 'essential' | 'optional'
}

/** Formats a snippet for the terminal. */
export function showSnippet({ file, purpose, text }: SetupSnippet, indent = '  '): string {
  return `${file}, ${purpose}:\n${text.replace(/^/gm, indent)}`
}

export function indented(lines: readonly string[]): readonly string[] {
  return lines.map((line) => `  ${line}`)
}

/** Returns the lines of a Groovy, Kotlin or Scala block. */
export function block(head: string, lines: readonly string[]): readonly string[] {
  return [`${head} {`, ...indented(lines), '}']
}

/** Escapes text for an XML file of any encoding. */
export function xmlText(text: string): string {
  return text
    .replaceAll('&', '&amp;')
    .replaceAll('<', '&lt;')
    .replace(/[^\s -~]/gu, (character) => `&#${character.codePointAt(0)};`)
}

export function element(name: string, lines: readonly string[]): readonly string[] {
  return [`<${name}>`, ...indented(lines), `</${name}>`]
}

/**
 * Returns a URL as a string literal for Groovy, Kotlin or Scala. Non-ASCII characters, and
 * characters that are special in these languages, are percent-encoded.
 */
export function urlLiteral(url: string): string {
  const encoded = url
    .replace(/[^ -~]+|["\\]/gu, (text) => encodeURI(text.toWellFormed()))
    .replaceAll('$', '%24')
  return `"${encoded}"`
}

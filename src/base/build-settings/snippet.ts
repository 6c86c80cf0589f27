/** What the settings of all build tools are made from, and their form. */

export const BUILD_TOOLS = ['maven', 'gradle', 'gradle-kotlin', 'sbt'] as const
export type BuildTool = (typeof BUILD_TOOLS)[number]

/** The name of the server in the settings of builds, unless the user chooses another. */
export const DEFAULT_ID = 'aether'

/** Maven's name for all repositories on other machines. */
export const ALL_EXTERNAL = 'external:*'

/** The proxy repositories in `public` that a user may read, and that serve all their server has. */
export type PublicProxies = {
  /** Whether one of them is that of Maven Central. */
  readonly hasCentral: boolean
  /** The addresses of their servers. */
  readonly urls: readonly string[]
  /** The name of the build cache, if the user may read exactly one. */
  readonly buildCache?: string | undefined
}

export const NO_PROXIES: PublicProxies = { hasCentral: false, urls: [] }

export type BuildAccess = {
  readonly id: string
  /** Where builds reach the node. */
  readonly baseUrl: string
  /** What builds may do without a token. For the rest the snippets have credentials. */
  readonly mayRead: boolean
  readonly mayDeploy: boolean
  /** The token itself, for the user's own files. It never goes into those of a project. */
  readonly token?: string | undefined
  /** The realm of the server's challenge, which sbt matches. */
  readonly realm?: string | undefined
  /** What builds get from here instead of elsewhere, if the user has chosen that. */
  readonly mirrorOf?: string | undefined
  /** Whether Maven's settings enable parallel downloads. */
  readonly isParallel?: boolean | undefined
  readonly proxies: PublicProxies
}

export type SetupSnippet = {
  readonly file: string
  readonly purpose: string
  readonly text: string
  /** `essential` ones of a project, and the user's, are enough to resolve and publish. */
  readonly kind: 'user' | 'essential' | 'optional'
}

/** A snippet as the terminal shows it. */
export function showSnippet({ file, purpose, text }: SetupSnippet, indent = '  '): string {
  return `${file}, ${purpose}:\n${text.replace(/^/gm, indent)}`
}

export function indented(lines: readonly string[]): readonly string[] {
  return lines.map((line) => `  ${line}`)
}

/** A block of Groovy, Kotlin or Scala. */
export function block(head: string, lines: readonly string[]): readonly string[] {
  return [`${head} {`, ...indented(lines), '}']
}

export function element(name: string, lines: readonly string[]): readonly string[] {
  return [`<${name}>`, ...indented(lines), `</${name}>`]
}

/**
 * A URL as a string of Groovy, Kotlin or Scala. It is in ASCII, and has nothing that these languages
 * give a meaning.
 */
export function urlLiteral(url: string): string {
  const encoded = url
    .replace(/[^ -~]+|["\\]/gu, (text) => encodeURI(text.toWellFormed()))
    .replaceAll('$', '%24')
  return `"${encoded}"`
}

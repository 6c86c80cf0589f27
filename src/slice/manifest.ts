import { err, ok, type Result } from '../base/result.ts'

/** Path of the manifest inside a jar (JAR File Specification). */
export const MANIFEST_PATH = 'META-INF/MANIFEST.MF'

/**
 * The groupId of infrastructure services, the platform's own slices. Only administrators can deploy
 * them.
 */
export const SERVICE_GROUP = 'dev.aether.infra'

/** The manifest of a slice jar. */
export type SliceManifest = {
  readonly groupId: string
  readonly artifactId: string
  readonly version: string
  /** The path of the module inside the jar. */
  readonly main: string
  readonly isolation: 'inline' | 'process'
}

export type ManifestRefusal = {
  readonly kind: 'not-a-slice' | 'malformed'
  readonly detail: string
}

/**
 * Parses the main section of a jar's manifest. A slice has the attributes `Slice-Artifact`
 * (`g:a:v`) and `Slice-Main` (the module's path), and a jar without them is an ordinary artifact.
 * `Slice-Isolation` defaults to `process`.
 */
export function parseManifest(text: string): Result<SliceManifest, ManifestRefusal> {
  const attributes = parseAttributes(text)
  const artifact = attributes.get('slice-artifact')
  const main = attributes.get('slice-main')
  if (artifact === undefined && main === undefined) {
    return err({
      kind: 'not-a-slice',
      detail: 'the manifest has no Slice-Artifact and no Slice-Main',
    })
  }
  const [groupId, artifactId, version, ...rest] = (artifact ?? '').split(':')
  if (!groupId || !artifactId || !version || rest.length > 0) {
    return malformed(`Slice-Artifact is '${artifact ?? ''}', not 'groupId:artifactId:version'`)
  }
  if (main === undefined || !/^[\w-]+(?:\/[\w-]+)*\.mjs$/.test(main)) {
    return malformed(`Slice-Main is '${main ?? ''}', not a path like 'name.mjs' inside the jar`)
  }
  const isolation = attributes.get('slice-isolation') ?? 'process'
  if (isolation !== 'inline' && isolation !== 'process') {
    return malformed(`Slice-Isolation is '${isolation}', not 'inline' or 'process'`)
  }
  return ok({ groupId, artifactId, version, main, isolation })
}

/**
 * Formats the manifest of a slice jar, within the JAR specification's limit of 72 bytes per line.
 */
export function formatManifest(manifest: SliceManifest): string {
  const { groupId, artifactId, version, main, isolation } = manifest
  const lines = [
    'Manifest-Version: 1.0',
    `Slice-Artifact: ${groupId}:${artifactId}:${version}`,
    `Slice-Main: ${main}`,
    `Slice-Isolation: ${isolation}`,
  ]
  return `${lines.map(foldLine).join('\r\n')}\r\n\r\n`
}

/** The JAR specification's limit of 72 bytes, minus the line break. */
const LINE_BYTES_MAX = 70

/** Content of a continuation line, which begins with a space. */
const CONTINUATION_BYTES_MAX = LINE_BYTES_MAX - 1

/** Folds a long line as the JAR specification requires. Assumes one byte per character. */
export function foldLine(line: string): string {
  const parts = [line.slice(0, LINE_BYTES_MAX)]
  for (let start = LINE_BYTES_MAX; start < line.length; start += CONTINUATION_BYTES_MAX) {
    parts.push(` ${line.slice(start, start + CONTINUATION_BYTES_MAX)}`)
  }
  return parts.join('\r\n')
}

/**
 * Parses the main section of a manifest into attributes with lowercase names. A line that begins
 * with a space continues the previous line, and a blank line ends the section.
 */
export function parseAttributes(text: string): Map<string, string> {
  const unfolded = text.replace(/\r\n?/g, '\n').replace(/\n /g, '')
  const attributes = new Map<string, string>()
  for (const line of unfolded.split('\n')) {
    if (line === '') break
    const colon = line.indexOf(': ')
    if (colon > 0) attributes.set(line.slice(0, colon).toLowerCase(), line.slice(colon + 2).trim())
  }
  return attributes
}

function malformed(detail: string): Result<never, ManifestRefusal> {
  return err({ kind: 'malformed', detail })
}

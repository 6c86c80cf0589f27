import { err, ok, type Result } from '../../base/result.ts'
import { shellWord } from '../../base/shell-word.ts'
import { formatGa } from '../../maven/model/index.ts'

/** A Maven project described in a jar; a jar that bundles others has several. */
export type EmbeddedProject = {
  readonly groupId: string
  readonly artifactId: string
  /** Version, or undefined if the descriptor has none. */
  readonly version: string | undefined
  /** Content of the project's `pom.xml`, if the jar contains it. */
  readonly pom: Uint8Array | undefined
}

/** Options given by the user. `pom` is the name of a POM file that describes the project. */
type ProjectFlags = {
  readonly group?: string | undefined
  readonly artifact?: string | undefined
  readonly pom?: string | undefined
  /** Whether even a name without a version, such as `app.jar`, must match the only project. */
  readonly needsMatchingName?: boolean
}

/** The reason why an upload is rejected, and how to fix the command. */
export type Rejection = { readonly message: string; readonly next: string }

function rejection(message: string, next: string): Rejection {
  return { message, next }
}

/** Maximum candidates listed in an error message. More are not helpful in a terminal. */
const LISTED_MAX = 10

/**
 * Chooses the embedded project that describes the file itself, not a library bundled in a fat jar.
 * `stem` is the file name without its extension. The value is undefined if no project applies.
 */
export function chooseProject(
  stem: string,
  projects: readonly EmbeddedProject[],
  flags: ProjectFlags,
): Result<EmbeddedProject | undefined, Rejection> {
  const candidates = projects.filter(
    (project) =>
      (flags.group === undefined || flags.group === project.groupId) &&
      (flags.artifact === undefined || flags.artifact === project.artifactId),
  )
  if (candidates.length === 0) return ok(undefined)
  if (candidates.length === 1) {
    const [only] = candidates as [EmbeddedProject]
    const isExplicit = flags.artifact !== undefined || flags.pom !== undefined
    const matchesFileName = stem === only.artifactId || stem.startsWith(`${only.artifactId}-`)
    const needsMatchingName = flags.needsMatchingName || /-[0-9]/.test(stem)
    if (isExplicit || matchesFileName || !needsMatchingName) return ok(only)
    return err(
      rejection(
        `the jar contains the Maven project ${formatGa(only)}, which does not match its file name`,
        `Add --artifact ${shellWord(only.artifactId)} if that is the correct project; otherwise specify --group, --artifact and --version.`,
      ),
    )
  }
  const matching = candidates.filter(({ artifactId, version }) => {
    const versionedName = `${artifactId}-${version}`
    return stem === artifactId || stem === versionedName || stem.startsWith(`${versionedName}-`)
  })
  // If the flags give the coordinates, the jar may bundle libraries without a project of its own.
  const hasCoordinateFlags = flags.group !== undefined && flags.artifact !== undefined
  if (matching.length === 1 || hasCoordinateFlags) return ok(matching[0])
  const list = candidates.slice(0, LISTED_MAX).map(formatGa)
  if (candidates.length > LISTED_MAX) list.push(`${candidates.length - LISTED_MAX} more`)
  const matches = matching.length === 0 ? 'none matches' : `${matching.length} match`
  return err(
    rejection(
      `the jar contains ${candidates.length} Maven projects, and ${matches} its file name: ${list.join(', ')}`,
      'Specify the project with --group, --artifact and --version.',
    ),
  )
}

/**
 * Splits a file name into stem and extension. The extension may have several parts (`tar.gz`,
 * `jar.asc`). `pom.xml` gets the extension `pom`, as in a repository.
 */
export function splitFileName(fileName: string): { stem: string; extension: string } {
  if (fileName.toLowerCase() === 'pom.xml') return { stem: 'pom', extension: 'pom' }
  const [, stem = fileName, extension = ''] =
    /^(.+?)\.((?:tar\.)?[A-Za-z][A-Za-z0-9]*(?:\.asc)?)$/.exec(fileName) ?? []
  return { stem, extension }
}

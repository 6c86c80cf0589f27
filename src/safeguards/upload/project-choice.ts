import { err, ok, type Result } from '../../base/result.ts'
import { shellWord } from '../../base/shell-word.ts'

/** A Maven project described in a jar; a jar that bundles others has several. */
export type EmbeddedProject = {
  readonly groupId: string
  readonly artifactId: string
  /** Undefined when the properties have none. */
  readonly version: string | undefined
  /** The bytes of its `pom.xml`, if that is there too. */
  readonly pom: Uint8Array | undefined
}

/** What the user has stated. `pom` is the name of a POM file that describes the project. */
type Stated = {
  readonly group?: string | undefined
  readonly artifact?: string | undefined
  readonly pom?: string | undefined
}

/** Why an upload is rejected, and the fix on the command line. */
export type Rejection = { readonly message: string; readonly next: string }

function rejection(message: string, next: string): Rejection {
  return { message, next }
}

/** More candidates do not help on a terminal. */
const NAMED_MAX = 10

/** Chooses the project that a file is, and never a library that a fat jar only contains. */
export function chooseProject(
  stem: string,
  projects: readonly EmbeddedProject[],
  flags: Stated,
): Result<EmbeddedProject | undefined, Rejection> {
  const named = projects.filter(
    (project) =>
      (flags.group === undefined || flags.group === project.groupId) &&
      (flags.artifact === undefined || flags.artifact === project.artifactId),
  )
  // With complete flags an artifact may bundle others and have no project of its own.
  const isComplete = flags.group !== undefined && flags.artifact !== undefined
  if (named.length === 0) return ok(undefined)
  if (named.length === 1) {
    const [only] = named as [EmbeddedProject]
    const isMeant = flags.artifact !== undefined || flags.pom !== undefined
    const isNamedSo = stem === only.artifactId || stem.startsWith(`${only.artifactId}-`)
    if (isMeant || isNamedSo || !/-[0-9]/.test(stem)) return ok(only)
    return err(
      rejection(
        `the jar contains the Maven project ${only.groupId}:${only.artifactId}, which does not match its file name`,
        `Add --artifact ${shellWord(only.artifactId)} if that is the correct project; otherwise specify --group, --artifact and --version.`,
      ),
    )
  }
  const matching = named.filter(({ artifactId, version }) => {
    const full = `${artifactId}-${version}`
    return stem === artifactId || stem === full || stem.startsWith(`${full}-`)
  })
  if (matching.length === 1 || isComplete) return ok(matching[0])
  const list = named.slice(0, NAMED_MAX).map((one) => `${one.groupId}:${one.artifactId}`)
  if (named.length > NAMED_MAX) list.push(`${named.length - NAMED_MAX} more`)
  return err(
    rejection(
      `the jar contains ${named.length} Maven projects, and none matches its file name: ${list.join(', ')}`,
      'Specify the project with --group, --artifact and --version.',
    ),
  )
}

/**
 * Splits at the extension, which may have more than one part (`tar.gz`, `jar.asc`). A `pom.xml` is
 * what repositories call `.pom`.
 */
export function splitFileName(fileName: string): { stem: string; extension: string } {
  if (fileName === 'pom.xml') return { stem: 'pom', extension: 'pom' }
  const [, stem = fileName, extension = ''] =
    /^(.+?)\.((?:tar\.)?[A-Za-z][A-Za-z0-9]*(?:\.asc)?)$/.exec(fileName) ?? []
  return { stem, extension }
}

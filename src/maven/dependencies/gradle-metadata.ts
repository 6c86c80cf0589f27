import { decodeUserText } from '../../base/user-text.ts'
import { formatGav, type Gav } from '../model/coordinates.ts'
import type { PomSource, Withheld } from './pom-source.ts'

/** The comment that Gradle writes into a POM that it publishes together with a `.module` file. */
const MARKER = 'published-with-gradle-metadata'

export function hasGradleMarker(pom: Uint8Array): boolean {
  return decodeUserText(pom).includes(MARKER)
}

/** Maximum number of dependencies named in a warning. */
const NAMED_MAX = 3

/** Wraps a POM source, and records the POMs for which Gradle reads module metadata instead. */
export class GradleMetadata implements PomSource {
  readonly #source: Required<PomSource>
  readonly #marked = new Set<string>()

  constructor(source: Required<PomSource>) {
    this.#source = source
  }

  async pom(gav: Gav): Promise<Uint8Array | Withheld | undefined> {
    const pom = await this.#source.pom(gav)
    const isMarked = pom instanceof Uint8Array && hasGradleMarker(pom)
    if (isMarked) this.#marked.add(formatGav(gav))
    return pom
  }

  versions(groupId: string, artifactId: string): Promise<readonly string[]> {
    return this.#source.versions(groupId, artifactId)
  }

  /**
   * Returns warnings if Gradle may have tested the project with other jars than `jars`, which were
   * resolved by Maven's rules.
   */
  warningsOf(project: Gav, jars: readonly Gav[], hasEmbeddedPom: boolean): readonly string[] {
    if (jars.length === 0) return []
    if (this.#marked.has(formatGav(project))) return [`it was built by Gradle, so ${CONSEQUENCE}`]
    const marked = jars.map(formatGav).filter((name) => this.#marked.has(name))
    // An embedded POM means that Maven built the jar, and tested it under the same rules.
    if (hasEmbeddedPom || marked.length === 0) return []
    const more = marked.length > NAMED_MAX ? ` and ${marked.length - NAMED_MAX} more` : ''
    const names = marked.slice(0, NAMED_MAX).join(', ') + more
    return [
      `Gradle reads module metadata instead of the POM for ${names}. If Gradle built this jar, ${CONSEQUENCE}`,
    ]
  }
}

const CONSEQUENCE =
  'Maven may resolve dependency versions that the jar was not tested with. To use the tested versions, put the build\'s gradle.lockfile into the jar and set classpath = "gradle.lockfile"'

/** Which findings people have dismissed. Pure: `AdvisoryStore` says which dismissals there are. */
import type { AdvisorySummary, Dismissal } from '../../../api-types/advisories.ts'
import { formatGav, type Gav } from '../../model/coordinates.ts'
import { namesOf } from './advisory.ts'

export class Dismissals {
  /** Oldest first, with those that have ended. */
  readonly all: readonly Dismissal[]
  readonly #byArtifact: ReadonlyMap<string, readonly Dismissal[]>

  constructor(all: readonly Dismissal[]) {
    this.all = all.toSorted((a, b) => a.timeMs - b.timeMs)
    this.#byArtifact = Map.groupBy(this.all, ({ artifact }) => artifact)
  }

  /** Whether any dismissal is for this version. */
  concerns(artifact: Gav): boolean {
    return this.#for(artifact).length > 0
  }

  /** The dismissal of the advisory for this version or for all, unless it has ended. */
  of(advisory: AdvisorySummary, artifact: Gav, nowMs: number): Dismissal | undefined {
    return this.#for(artifact).find(
      (it) => nowMs < it.untilMs && namesOf(advisory).includes(it.advisory.toUpperCase()),
    )
  }

  #for(artifact: Gav): readonly Dismissal[] {
    if (this.all.length === 0) return []
    const names = [formatGav(artifact), `${artifact.groupId}:${artifact.artifactId}`]
    return names.flatMap((name) => this.#byArtifact.get(name) ?? [])
  }
}

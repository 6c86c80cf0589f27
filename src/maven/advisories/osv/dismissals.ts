/** An immutable lookup of dismissed findings. `AdvisoryStore` supplies the dismissals. */

import type { AdvisorySummary, Dismissal } from '../../../api-types/advisories.ts'
import { oncePerObject } from '../../../base/once-per-object.ts'
import { formatGa, formatGav, type Gav } from '../../model/coordinates.ts'
import { namesOf } from './advisory.ts'

export class Dismissals {
  /** All dismissals, including expired ones. */
  readonly all: readonly Dismissal[]

  constructor(all: readonly Dismissal[]) {
    this.all = all
  }

  /** Reports whether any dismissal, even an expired one, covers this version. */
  concerns(artifact: Gav): boolean {
    return this.#covering(artifact).length > 0
  }

  /** Returns an unexpired dismissal of the advisory for this version or for the whole artifact. */
  of(advisory: AdvisorySummary, artifact: Gav, nowMs: number): Dismissal | undefined {
    return this.#covering(artifact).find(
      (dismissal) =>
        nowMs < dismissal.untilMs && namesOf(advisory).includes(dismissal.advisory.toUpperCase()),
    )
  }

  #covering(artifact: Gav): readonly Dismissal[] {
    if (this.all.length === 0) return []
    const names = [formatGav(artifact), formatGa(artifact)]
    const byArtifact = byArtifactOf(this.all)
    return names.flatMap((name) => byArtifact.get(name) ?? [])
  }
}

/** Groups the dismissals, oldest first. The first lookup does so, since changes come in series. */
const byArtifactOf = oncePerObject((all: readonly Dismissal[]) =>
  Map.groupBy(
    all.toSorted((a, b) => a.timeMs - b.timeMs),
    ({ artifact }) => artifact,
  ),
)

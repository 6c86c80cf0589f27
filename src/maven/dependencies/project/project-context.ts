/** Chooses what a wanted list says about the versions that its projects already have. */
import { formatGav, type Gav } from '../../model/coordinates.ts'
import { isAtRuntime } from '../closure/dependency-graph.ts'
import type { EffectivePom, EffectivePoms } from '../effective-poms.ts'
import type { ProjectContext } from '../lists/wanted.ts'
import { isValidGav } from '../pom-source.ts'

/** Returns those of the versions that a list may mention. */
export type Mentionable = (names: readonly string[]) => Promise<readonly string[]>

export async function contextOf(
  found: ProjectContext,
  poms: EffectivePoms,
  mentionable: Mentionable,
): Promise<ProjectContext<string>> {
  /** Replaces each version that must not be mentioned, such as a company's own, with its parts. */
  const select = async (first: readonly Gav[], partsOf: (pom: EffectivePom) => readonly Gav[]) => {
    const selected: EffectivePom[] = []
    const seen = new Set<string>()
    for (let level = first; level.length > 0;) {
      const unseen = level.filter((gav) => isValidGav(gav) && !seen.has(formatGav(gav)))
      const byName = new Map(unseen.map((gav) => [formatGav(gav), gav]))
      const allowed = new Set(await mentionable([...byName.keys()]))
      const next: Gav[] = []
      for (const [name, gav] of byName) {
        seen.add(name)
        const pom = await poms.of(gav)
        if (pom === undefined) continue
        if (allowed.has(name)) selected.push({ ...pom, ...gav })
        else next.push(...partsOf(pom))
      }
      level = next
    }
    return selected
  }
  const managers = await select(found.under, ({ parent, imports }) =>
    parent ? [parent, ...imports] : imports,
  )
  const isImplied = (pom: EffectivePom) =>
    managers.some((other) => other !== pom && other.sources.has(formatGav(pom)))
  const used = await select(found.uses, ({ dependencies }) => dependencies.filter(isAtRuntime))
  return {
    under: managers
      .filter((pom) => !isImplied(pom))
      .map(formatGav)
      .sort(),
    uses: used.map(formatGav).sort(),
  }
}

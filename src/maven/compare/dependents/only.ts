/** Applies the `only` list of a request, which limits the check to some applications. */
import { mayRead } from '../../advisories/contents/analysis.ts'
import { parseSliceGav } from '../../advisories/contents/names.ts'
import { formatGa, parseGav } from '../../model/coordinates.ts'
import { orThrow } from '../../store/read-failure.ts'
import { fail, type VisibleFiles } from '../visible-files.ts'
import {
  type FindUses,
  indexScopeOf,
  isNamedIn,
  readLatest,
  unknownUse,
} from './find-dependents.ts'

export const HIDDEN =
  'You do not have permission to read all of its dependencies. Use a token that can build it.'

/** Rejects with `ReadFailure` if a name selects nothing, since a typo would pass every gate. */
export async function checkOnly(files: VisibleFiles, only: readonly string[]): Promise<void> {
  const { latest } = await readLatest(files, only)
  const running = orThrow(await files.parts.contents.runningAnalyses(indexScopeOf(files)))
  const all = [...latest, ...running.analyses.map(({ build }) => parseSliceGav(build.jar.artifact))]
  for (const name of only) {
    if (all.some((it) => isNamedIn([name], it))) continue
    const artifact = formatGa(parseGav(name))
    if (all.some((it) => formatGa(it) === artifact)) {
      fail(
        'not-found',
        `${name} is neither the latest version nor running. Name ${artifact} alone.`,
      )
    }
    fail('not-found', `No application that you may read is named "${name}".`)
  }
}

/** Doubts an application with hidden dependencies, since the library may be among them. */
export function findHiddenUses(files: VisibleFiles): FindUses {
  const { principal } = indexScopeOf(files)
  return async ({ analysis }) => {
    const { components = [], unidentified = [] } = (await analysis()) ?? {}
    const isVisible = [...components, ...unidentified].every((it) => mayRead(principal, it))
    return isVisible ? [] : [unknownUse(HIDDEN)]
  }
}

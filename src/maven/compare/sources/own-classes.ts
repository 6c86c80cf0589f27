/**
 * Tells the company's classes from those of other libraries. Being in a hosted jar is not enough,
 * because a shaded jar contains its dependencies.
 */

import { memoize } from '../../../base/memoize.ts'
import { topLevelClassOf } from '../../../base/stack-frames.ts'
import { simpleNameOf } from '../../../base/text.ts'
import { idsOf } from '../../model/artifact-ids.ts'
import { rootOf } from '../../model/name-root.ts'
import { matchClasses } from '../../search/ranking.ts'
import { orThrow } from '../../store/read-failure.ts'
import type { Pause } from '../classes/steps.ts'
import type { VisibleFiles } from '../visible-files.ts'
import { hasSourceOf, openStored } from './source-files.ts'

/** Hosted jars examined for one class. A class that more jars have is usually a shaded library's. */
const HOLDERS_MAX = 10

/**
 * Returns the classes whose package is below a hosted groupId, and those of a hosted jar that has
 * their source or whose groupId has their domain.
 */
export async function selectOwnClasses(
  files: VisibleFiles,
  classNames: readonly string[],
  pause: Pause,
): Promise<string[]> {
  const { scope, parts } = files
  await parts.search.refresh()
  const hosted = new Set(parts.repositories.hosted().map(({ name }) => name))
  const entries = orThrow(
    await parts.search.catalog.select(
      (entry) => hosted.has(entry.repository) && entry.versions > 0 && scope.sees(entry),
    ),
  )
  const groupIds = [...new Set(entries.map((entry) => idsOf(entry.artifactDirectory).groupId))]
  const latest = new Map(entries.map((entry) => [entry.artifactDirectory, entry.latest]))
  // The classes of a trace's libraries all lead to the same few shaded jars.
  const sourcesOf = memoize(2 * HOLDERS_MAX, async (artifactDirectory) => {
    const version = latest.get(artifactDirectory)
    if (version === undefined) return undefined
    const stored = await files.stored({ ...idsOf(artifactDirectory), version })
    return openStored(files, stored, 'sources')
  })

  const isOwn = async (className: string) => {
    if (groupIds.some((groupId) => className.startsWith(`${groupId}.`))) return true
    for (const artifactDirectory of await findHostedHolders(files, className)) {
      const { groupId } = idsOf(artifactDirectory)
      if (rootOf(groupId) === rootOf(className)) return true
      await pause()
      const sources = await sourcesOf(artifactDirectory)
      if (sources && (await hasSourceOf(sources, className, async () => undefined))) return true
    }
    return false
  }

  const own: string[] = []
  for (const [className, members] of Map.groupBy(classNames, topLevelClassOf)) {
    await pause()
    if (await isOwn(className)) own.push(...members)
  }
  return own
}

async function findHostedHolders({ parts, scope }: VisibleFiles, className: string) {
  const lowercase = className.toLowerCase()
  const name = simpleNameOf(lowercase)
  const wanted = { name, inPackage: lowercase.slice(0, -name.length) }
  const options = { kind: 'class', limit: HOLDERS_MAX } as const
  const matches = orThrow(await matchClasses(parts.search.space, scope, wanted, options))
  const exact = matches.filter(({ classes }) => classes?.names.includes(className))
  return exact.map(({ artifactDirectory }) => artifactDirectory)
}

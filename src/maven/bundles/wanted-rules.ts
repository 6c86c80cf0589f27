/** Decides which requests belong on the list that people carry out of an air-gapped network. */
import { err, ok, type Result } from '../../base/result.ts'
import { parseArtifactList } from '../dependencies/lists/list.ts'
import { artifactPath, endingOf, formatCoordinates, formatGav } from '../model/coordinates.ts'
import type { FileFact } from '../model/file-fact.ts'
import { type ArtifactPath, readLayout } from '../model/layout.ts'
import type { Refusal } from '../model/refusal.ts'
import type { DownloadPolicy } from '../policy/download-policy.ts'
import { coveringGroup } from '../policy/private-groups.ts'
import { isDeclaredAbsent, OfflineAnswers } from '../proxy/offline-answers.ts'
import type { Ownership } from '../proxy/ownership.ts'
import {
  hostedOf,
  type ProxyRepository,
  proxiesOf,
  type Repositories,
  type Repository,
} from '../repositories/repository.ts'
import type { FactSource } from '../store/facts.ts'
import type { ArtifactStore } from '../store/store.ts'
import type { Tree } from '../store/tree.ts'

export type WantedRulesParts = {
  readonly store: ArtifactStore
  readonly tree: Tree
  readonly facts: FactSource
  readonly repositories: Repositories
  readonly ownership: Ownership
  readonly policy: DownloadPolicy
}

/** Length limit of a line. The longest real coordinates, of plugin markers, have about 150. */
const LINE_LENGTH_MAX = 250

/** Reports whether this response to a request can fail a build. */
export function mayFailBuild(
  { coordinates, signatureOf }: ArtifactPath,
  { kind }: Refusal,
): boolean {
  const { classifier } = coordinates
  if (signatureOf !== undefined || classifier === 'sources' || classifier === 'javadoc')
    return false
  // An offline proxy returns 404 for further files of a version that it has, and for a version
  // that was missing outside.
  return kind === 'withheld' || kind === 'not-found'
}

/** Returns the file's line, or undefined unless it is plain text that `mirror fetch` reads back. */
export function lineOf({ coordinates }: ArtifactPath): string | undefined {
  const isPom = coordinates.extension === 'pom' && coordinates.classifier === undefined
  const line = isPom ? formatGav(coordinates) : formatCoordinates(coordinates)
  if (!isPlain(line)) return undefined
  const parsed = parseArtifactList(line)
  const [read] = parsed.ok ? parsed.value : []
  return read !== undefined && formatGav(read) === formatGav(coordinates) ? line : undefined
}

/** The list that a missing file belongs on. A name that is held back may be our own. */
export type Listing = 'wanted' | 'held-back'

/**
 * Returns the file's list, or undefined if no bundle should bring it. `projectGroups` is given for
 * a file that a project declares, and has its organization's groupIds in lower case.
 */
export async function listingOf(
  parts: WantedRulesParts,
  repository: Repository,
  layout: ArtifactPath,
  projectGroups?: readonly string[],
): Promise<Result<Listing | undefined, Refusal>> {
  const { policy, ownership, facts } = parts
  if (policy.checkBlocks(layout) ?? policy.checkBeforeFetch(repository, layout)) return UNLISTED
  const verdict = await ownership.judge(proxiesOf(repository), layout)
  if (!verdict.ok) return verdict
  const { queried, excluded } = verdict.value
  const isQueried = queried.some(({ offline }) => offline)
  if (!isQueried && !excluded.some(({ proxy, claim }) => proxy.offline && claim)) return UNLISTED
  let isKnownOutside = false
  const holders: ProxyRepository[] = []
  for (const member of [...hostedOf(repository), ...queried]) {
    const copies = await facts.of(member.name, layout.artifactDirectory)
    if (!copies.ok) return copies
    const { files } = copies.value
    if (files.some((file) => satisfies(file, layout))) return UNLISTED
    isKnownOutside ||= member.type === 'proxy' && files.length > 0
    if (!files.some(({ baseVersion }) => baseVersion === layout.baseVersion)) continue
    if (member.type === 'hosted') return UNLISTED
    holders.push(member)
  }
  if (holders.length > 0) {
    // Any member may have denied a request, but only a holder knows which files its version needs.
    return listingOfFurtherFile(parts, projectGroups ? holders : queried, layout)
  }
  if (isKnownOutside && isQueried) return ok('wanted')
  if (!isQueried || coveringGroup(projectGroups ?? [], layout.artifactDirectory.toLowerCase()))
    return ok('held-back')
  const isOwn = await ownership.mayBeOwn(queried, layout)
  return isOwn.ok ? ok(isOwn.value ? 'held-back' : 'wanted') : isOwn
}

const UNLISTED = ok(undefined)

/** Decides about a missing file of a version that the site has. */
async function listingOfFurtherFile(
  parts: WantedRulesParts,
  proxies: readonly ProxyRepository[],
  layout: ArtifactPath,
): Promise<Result<Listing | undefined, Refusal>> {
  if (['.pom', '.jar'].includes(endingOf(layout.coordinates))) {
    const refusal = await new OfflineAnswers(parts).findRefusal(proxies, layout)
    if (refusal === undefined) return UNLISTED
    return refusal.kind === 'withheld' ? ok('wanted') : err(refusal)
  }
  const isAbsent = await isDeclaredAbsent(parts.store, layout.path)
  return isAbsent.ok ? ok(isAbsent.value ? undefined : 'wanted') : isAbsent
}

/** Stands for an unknown version. No file has it, and only open-ended blocks apply to it. */
const ANY_VERSION = '999999999'

/** Returns the files that a line stands for, or none if it is not fit for the list. */
export function filesOfLine(line: string): readonly ArtifactPath[] {
  const parsed = parseArtifactList(line, { isForTransfer: true })
  const [entry] = parsed.ok && isPlain(line) ? parsed.value : []
  if (entry === undefined) return []
  const { groupId, artifactId, extension = 'jar' } = entry
  const gav = { groupId, artifactId, version: entry.version || ANY_VERSION }
  return [
    { ...gav, extension: 'pom' },
    { ...entry, ...gav, extension },
  ]
    .map((file) => readLayout(artifactPath(file)))
    .filter((layout) => layout.kind === 'artifact')
}

function isPlain(line: string): boolean {
  return line.length <= LINE_LENGTH_MAX && /^[\w.-]+(?::[\w.+-]+)+$/.test(line)
}

function satisfies(file: FileFact, layout: ArtifactPath): boolean {
  if (layout.snapshot?.kind !== 'literal') return file.path === layout.path
  return file.baseVersion === layout.baseVersion && endingOf(file) === endingOf(layout.coordinates)
}

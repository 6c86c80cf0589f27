/** Decides which requests belong on the list that people carry out of an air-gapped network. */
import { ok, type Result } from '../../base/result.ts'
import { parseArtifactList } from '../dependencies/lists/list.ts'
import { endingOf, formatCoordinates, formatGav } from '../model/coordinates.ts'
import type { FileFact } from '../model/file-fact.ts'
import type { ArtifactPath } from '../model/layout.ts'
import type { Refusal } from '../model/refusal.ts'
import { parentOf } from '../model/selector.ts'
import { type ClaimStore, isClaimed, isSharedWith } from '../policy/claims/claim-store.ts'
import { targetAt } from '../policy/claims/claim-target.ts'
import type { DownloadPolicy } from '../policy/download-policy.ts'
import { isDeclaredAbsent } from '../proxy/offline-answers.ts'
import type { Ownership } from '../proxy/ownership.ts'
import {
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
  readonly claimStore: ClaimStore
  readonly policy: DownloadPolicy
}

/** Length limit of a line. The longest real coordinates, of plugin markers, have about 150. */
const LINE_LENGTH_MAX = 250

/** Reports whether this response to a request can fail a build. */
export function mayFailBuild(
  { coordinates, signatureOf }: ArtifactPath,
  { kind }: Refusal,
): boolean {
  const { classifier, extension } = coordinates
  if (signatureOf !== undefined || classifier === 'sources' || classifier === 'javadoc')
    return false
  // An offline proxy returns 404 for further files of a version that it has.
  const isFurtherFile = classifier !== undefined || extension === 'module'
  return kind === 'withheld' || (kind === 'not-found' && isFurtherFile)
}

/** Returns the file's line, or undefined unless it is plain text that `mirror fetch` reads back. */
export function lineOf({ coordinates }: ArtifactPath): string | undefined {
  const isPom = coordinates.extension === 'pom' && coordinates.classifier === undefined
  const line = isPom ? formatGav(coordinates) : formatCoordinates(coordinates)
  if (line.length > LINE_LENGTH_MAX || !/^[\w.-]+(?::[\w.+-]+)+$/.test(line)) return undefined
  const parsed = parseArtifactList(line)
  const [read] = parsed.ok ? parsed.value : []
  return read !== undefined && formatGav(read) === formatGav(coordinates) ? line : undefined
}

/** Reports whether a bundle should bring the file, and its name may leave the network. */
export async function isWanted(
  parts: WantedRulesParts,
  repository: Repository,
  layout: ArtifactPath,
): Promise<Result<boolean, Refusal>> {
  const { policy, ownership, facts, store } = parts
  if (policy.checkBlocks(layout) ?? policy.checkBeforeFetch(repository, layout)) return ok(false)
  const verdict = await ownership.judge(proxiesOf(repository), layout)
  if (!verdict.ok) return verdict
  const { queried } = verdict.value
  if (!queried.some(({ offline }) => offline)) return ok(false)
  let isKnownOutside = false
  for (const { name } of queried) {
    const copies = await facts.of(name, layout.artifactDirectory)
    if (!copies.ok) return copies
    if (copies.value.files.some((file) => satisfies(file, layout))) return ok(false)
    isKnownOutside ||= copies.value.files.length > 0
  }
  const isAbsent = await isDeclaredAbsent(store, layout.path)
  if (!isAbsent.ok) return isAbsent
  if (isAbsent.value) return ok(false)
  if (isKnownOutside) return ok(true)
  const isOwn = await mayBeOwn(parts, queried, layout)
  return isOwn.ok ? ok(!isOwn.value) : isOwn
}

function satisfies(file: FileFact, layout: ArtifactPath): boolean {
  if (layout.snapshot?.kind !== 'literal') return file.path === layout.path
  return file.baseVersion === layout.baseVersion && endingOf(file) === endingOf(layout.coordinates)
}

/**
 * Reports whether the groupId is at, below or above one of ours. A claim covers only its own
 * groupId, but the name of an unreleased `com.acme.radar` must not leave either.
 */
async function mayBeOwn(
  { claimStore, tree, repositories }: WantedRulesParts,
  proxies: readonly ProxyRepository[],
  { artifactDirectory }: ArtifactPath,
): Promise<Result<boolean, Refusal>> {
  const group = parentOf(artifactDirectory)
  const targets = [targetAt('artifact', artifactDirectory)]
  for (let at = group; at !== ''; at = parentOf(at)) targets.push(targetAt('group', at))
  for (const target of targets) {
    const read = await claimStore.entry(target).read()
    if (!read.ok) return read
    const entry = read.value
    if (entry && proxies.some((proxy) => isSharedWith(entry, proxy))) return ok(false)
    if (isClaimed(entry)) return ok(true)
  }
  for (const { name } of repositories.hosted()) {
    const isAboveOwn = await tree.has(name, group)
    if (!isAboveOwn.ok || isAboveOwn.value) return isAboveOwn
  }
  return ok(false)
}

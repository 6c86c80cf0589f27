/** Warns when a delete removes a version that an open stage depends on. */
import { ok, type Result } from '../../base/result.ts'
import type { Principal } from '../../slice/index.ts'
import type { Need } from '../dependencies/needs.ts'
import type { ResolverParts } from '../dependencies/resolver.ts'
import { reasonOf, StoredNeeds, type StoredVersion } from '../dependencies/stored-needs.ts'
import { artifactDirectoryOf } from '../model/artifact-ids.ts'
import { formatGav } from '../model/coordinates.ts'
import type { Refusal } from '../model/refusal.ts'
import type { Selector } from '../model/selector.ts'
import { artifactAt } from '../policy/access/group-id.ts'
import { accountOf } from '../repositories/repository.ts'
import { listActiveStages, type StageStore } from '../repositories/stage-store.ts'
import { walkAllDirectories } from '../store/read-ahead.ts'
import type { Stream } from '../store/walk.ts'
import { streamWholeVersions } from '../store/whole-versions.ts'
import type { DeleteTarget } from '../write/trash/delete-target.ts'

type Parts = ResolverParts & { readonly stageStore: StageStore }

/**
 * Returns one warning for each open stage that depends on a deleted version. The warnings name only
 * modules that the principal may read.
 */
export async function warnOfStagedNeeds(
  parts: Parts,
  principal: Principal,
  { repository, selectors }: DeleteTarget,
): Promise<Result<readonly string[], Refusal>> {
  const stages = repository.type === 'hosted' ? await listActiveStages(parts) : ok([])
  if (!stages.ok) return stages
  const storedNeeds = new StoredNeeds(parts).addStages(stages.value)
  const isDeleted = (need: Need) => selectors.some((selector) => selects(selector, need))
  const warnings: string[] = []
  for (const stage of stages.value) {
    for await (const dependent of versionsOfStage(parts, stage.name)) {
      if (!dependent.ok) return dependent
      const target = {
        repository: accountOf(stage).name,
        ...artifactAt(dependent.value.artifactDirectory),
      }
      if (!principal.may('read', target)) continue
      const need = await findFirstNeed(storedNeeds, repository.name, dependent.value, isDeleted)
      if (!need.ok) return need
      if (need.value === undefined) continue
      warnings.push(
        `The open ${stage.name} needs ${formatGav(need.value)}, ${reasonOf(need.value, dependent.value)}.`,
      )
      break
    }
  }
  return ok(warnings)
}

/**
 * Returns the first matching need of `dependent` that is in `repository` but not in the dependent's
 * own stage. Only needs that its consumers inherit count, so test dependencies and plugins do not.
 */
async function findFirstNeed(
  storedNeeds: StoredNeeds,
  repository: string,
  dependent: StoredVersion,
  matches: (need: Need) => boolean,
): Promise<Result<Need | undefined, Refusal>> {
  const found = await storedNeeds.of(dependent)
  if (!found.ok) return found
  for (const need of found.value.lists
    .flat()
    .filter((each) => each.isTransitive && matches(each))) {
    const needed = { artifactDirectory: artifactDirectoryOf(need), version: need.version }
    const isStaged = await storedNeeds.has({ ...needed, repository: dependent.repository })
    if (!isStaged.ok) return isStaged
    const isInRepository = await storedNeeds.has({ ...needed, repository })
    if (!isInRepository.ok) return isInRepository
    if (isInRepository.value && !isStaged.value) return ok(need)
  }
  return ok(undefined)
}

/** Reports whether the selector covers the needed version, or a path inside that version. */
function selects(selector: Selector, need: Need): boolean {
  const artifactDirectory = artifactDirectoryOf(need)
  if (selector.kind === 'artifact' && selector.artifactDirectory !== artifactDirectory) return false
  const directory = `${artifactDirectory}/${need.version}/`
  return directory.startsWith(`${selector.path}/`) || selector.path.startsWith(directory)
}

async function* versionsOfStage(parts: Parts, repository: string): Stream<StoredVersion> {
  for await (const directory of walkAllDirectories(parts.tree, repository)) {
    if (!directory.ok) return yield directory
    const key = { repository, artifactDirectory: directory.value.artifactDirectory }
    for await (const found of streamWholeVersions(parts, directory.value))
      yield found.ok ? ok({ ...key, version: found.value.version }) : found
  }
}

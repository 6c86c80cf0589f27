/**
 * Suggests a command or setting that reduces each reported size. No command deletes a deployed file
 * when it is run exactly as printed. Pure.
 */
import { shellWord } from '../../base/shell-word.ts'
import { idsOf } from '../model/artifact-ids.ts'
import { formatGa } from '../model/coordinates.ts'
import { isSnapshot } from '../model/version.ts'
import { hasRules } from '../repositories/cleanup-rules.ts'
import type { HostedRepository, Repositories } from '../repositories/repository.ts'
import type { CatalogEntry } from '../search/catalog.ts'
import type { Size } from './inventory.ts'

export function remedyOfSize(
  repositories: Repositories,
  { kind, repository: name = '' }: Size,
): string {
  switch (kind) {
    case 'hosted':
      return cleanupRemedy(repositories, repositories.hostedOrRemoved(name))
    case 'proxy':
      return settingRemedy(repositories, name, 'storage_bytes_max')
    case 'cache':
      return settingRemedy(repositories, name, 'size')
    case 'removed':
      return `aether repo evict ${shellWord(name)}`
    case 'stages':
      return 'aether stage drop <id>'
    case 'trash':
      return 'aether trash purge <group:artifact>'
  }
}

export function remedyOfArtifact(repositories: Repositories, artifact: CatalogEntry): string {
  const { repository: name, latest, versions } = artifact
  const found = repositories.find(name)
  if (!found.ok) return remedyOfSize(repositories, { ...artifact, kind: 'removed' })
  const hosted = found.value.type === 'hosted' ? found.value : undefined
  if (hosted && isSnapshot(latest) && keepsAllBuilds(hosted)) {
    return cleanupRemedy(repositories, hosted)
  }
  const version = hosted && versions > 0 ? ':<version>' : ''
  const quotedTarget = shellWord(artifactName(artifact)) + version
  return `aether delete ${quotedTarget} --repository ${shellWord(name)} --dry-run`
}

/** Returns `g:a`, or the directory of files that belong to no version. */
export function artifactName({ artifactDirectory, versions }: CatalogEntry): string {
  if (versions === 0) return `${artifactDirectory}/`
  return formatGa(idsOf(artifactDirectory))
}

function cleanupRemedy(repositories: Repositories, repository: HostedRepository): string {
  const { name } = repository
  if (repository.readOnly) return 'none, since it is read-only'
  if (repository.versions === 'snapshot' && keepsAllBuilds(repository)) {
    return settingRemedy(repositories, name, 'snapshot_builds_max')
  }
  if (hasRules(repository)) return `aether repo cleanup ${shellWord(name)} --dry-run`
  return settingRemedy(repositories, name, repository.raw ? 'keep_files_used' : 'keep_versions')
}

function keepsAllBuilds({ snapshotBuildsMax }: HostedRepository): boolean {
  return !snapshotBuildsMax
}

/**
 * Flags that change each setting. Cleanup rules get `--dry-run`, which only shows what they would
 * remove.
 */
const FLAGS = {
  storage_bytes_max: '--storage-bytes-max <size>',
  size: '--size <size>',
  snapshot_builds_max: '--snapshot-builds-max 5 --dry-run',
  keep_versions: '--keep-versions 10 --dry-run',
  keep_files_used: '--keep-files-used 90d --dry-run',
}

/**
 * Returns the instruction for changing a setting. A repository that is declared in `aether.toml`
 * can be changed only there.
 */
function settingRemedy(
  repositories: Repositories,
  name: string,
  setting: keyof typeof FLAGS,
): string {
  if (repositories.isDeclared(name)) return `set ${setting} in aether.toml`
  const quotedFlags = FLAGS[setting]
  return `aether repo set ${shellWord(name)} ${quotedFlags}`
}

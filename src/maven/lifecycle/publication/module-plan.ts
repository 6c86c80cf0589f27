/** Plans the copy of one module to another repository, and collects the errors that prevent it. */
import { concurrently } from '../../../base/concurrently.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import type { PluginPrefix } from '../../model/file-fact.ts'
import { parseLayout } from '../../model/layout.ts'
import { type Refusal, refusal } from '../../model/refusal.ts'
import { versionName } from '../../model/selector.ts'
import type { HostedRepository } from '../../repositories/repository.ts'
import { type Amount, readEntries } from '../../store/entry-move.ts'
import { decodeFileFacts } from '../../store/fact-entry.ts'
import { partitionKeyOf } from '../../store/partition-key.ts'
import { isQuarantined } from '../../store/record.ts'
import type { ArtifactStore, Entry } from '../../store/store.ts'
import { readIsComplete } from '../../store/stored-completeness.ts'
import type { Tree } from '../../store/tree.ts'
import { firstOf, streamVersions, type VersionFiles } from '../../store/walk.ts'
import type { Admission } from '../../write/admission.ts'
import type { Actor, AdmissionEntryPoint } from '../../write/entry-points.ts'
import type { CopiedFile } from './version-copy.ts'

export type PlanParts = {
  readonly store: ArtifactStore
  readonly tree: Tree
  readonly admission: Admission
}

export type CopyRequest = {
  readonly from: HostedRepository
  readonly to: HostedRepository
  readonly actor: Actor<AdmissionEntryPoint>
}

/** The files of a version, or the files of a directory outside Maven's layout. */
export type SourceModule = VersionFiles & { readonly artifactDirectory: string }

export type ModulePlan = {
  readonly artifactDirectory: string
  readonly version: string | undefined
  readonly files: readonly CopiedFile[]
  readonly plugin: PluginPrefix | undefined
  /**
   * State of the version at the destination. `unlisted` means that it has files but is not listed.
   */
  readonly presence: 'absent' | 'unlisted' | 'listed'
  /** The error if builds could not use the version. */
  readonly incomplete: Refusal | undefined
  /** Errors for files that violate the destination's rules. */
  readonly refusals: readonly Refusal[]
  /** Errors for files that the destination or a group has with other content, or in quarantine. */
  readonly clashes: readonly Refusal[]
}

/**
 * Limit on the modules processed concurrently. Their writes share disk syncs, and other clients
 * wait behind at most this many writes.
 */
const MODULE_CONCURRENCY = 32

export async function planModule(
  { store, tree, admission }: PlanParts,
  { from, to, actor }: CopyRequest,
  module: SourceModule,
): Promise<Result<ModulePlan, Refusal>> {
  const { artifactDirectory, version } = module
  const [destinationFiles, plugin, isUsable] = await Promise.all([
    readModuleFiles(store, to, module),
    version === undefined ? ok(undefined) : tree.plugin(from.name, artifactDirectory),
    isListed(store, from, module),
  ])
  if (!destinationFiles.ok) return destinationFiles
  if (!plugin.ok) return plugin
  if (!isUsable.ok) return isUsable
  const isListedAtDestination = await isListed(store, to, {
    ...module,
    files: destinationFiles.value,
  })
  if (!isListedAtDestination.ok) return isListedAtDestination
  const existing = new Map(
    destinationFiles.value.map((entry) => [entry.sortKey, store.decode(entry)]),
  )
  const files = module.files.map((entry): CopiedFile => {
    const path = entry.sortKey
    return {
      from: { partitionKey: partitionKeyOf(from.name, artifactDirectory), path },
      to: { partitionKey: partitionKeyOf(to.name, artifactDirectory), path },
      stored: store.decode(entry),
      existing: existing.get(path),
    }
  })
  const refusals = files.flatMap(({ to: { path }, stored }) => {
    const allowed = admission.check(
      { actor, repository: to },
      parseLayout(path),
      stored.record.sums,
    )
    return allowed.ok ? [] : allowed.error
  })
  const inGroups = await admission.findGroupConflicts(
    { actor, repository: to },
    files
      .filter(isNew)
      .map(({ to: { path }, stored: { record } }) => ({ layout: parseLayout(path), record })),
  )
  if (!inGroups.ok) return inGroups
  const isDamaged = files.some(({ stored }) => isQuarantined(stored.record))
  const isIncomplete = isDamaged || (version !== undefined && !isUsable.value)
  return ok({
    artifactDirectory,
    version,
    files,
    plugin: plugin.value,
    presence: presenceOf(isListedAtDestination.value, destinationFiles.value),
    incomplete: isIncomplete ? incompleteRefusal(from, module) : undefined,
    refusals,
    clashes: [...files.filter(isClash).map((file) => clashRefusal(to, file)), ...inGroups.value],
  })
}

/** Returns `g:a:v`, or the directory for files outside Maven's layout. */
export function moduleName({
  artifactDirectory,
  version,
}: Pick<SourceModule, 'artifactDirectory' | 'version'>): string {
  return version === undefined ? `${artifactDirectory}/` : versionName(artifactDirectory, version)
}

export function amountOf(files: readonly CopiedFile[]): Amount {
  const bytes = files.reduce((sum, { stored }) => sum + stored.record.sizeBytes, 0)
  return { files: files.length, bytes }
}

export function isNew({ existing }: CopiedFile): boolean {
  return existing === undefined
}

/**
 * Runs `work` on the modules concurrently, and returns the results in order. After the first error
 * it starts no further module.
 */
export async function mapModules<In, Out>(
  modules: readonly In[],
  work: (module: In) => Promise<Result<Out, Refusal>>,
): Promise<Result<readonly Out[], Refusal>> {
  const results: Out[] = []
  let failure: Refusal | undefined
  await concurrently(modules.entries(), MODULE_CONCURRENCY, async ([index, module]) => {
    if (failure !== undefined) return
    const done = await work(module)
    if (done.ok) results[index] = done.value
    else failure ??= done.error
  })
  return failure === undefined ? ok(results) : err(failure)
}

/**
 * Reads a repository's files of the module: all files of its version or, without a version, the
 * files at the module's paths.
 */
async function readModuleFiles(
  store: ArtifactStore,
  { name }: HostedRepository,
  { artifactDirectory, version, files }: SourceModule,
): Promise<Result<readonly Entry[], Refusal>> {
  if (version === undefined) {
    const paths = files.map(({ sortKey }) => sortKey)
    return readEntries(store, partitionKeyOf(name, artifactDirectory), paths)
  }
  const found = await firstOf(streamVersions(store, name, artifactDirectory, version))
  return found.ok ? ok(found.value?.files ?? []) : found
}

async function isListed(
  store: ArtifactStore,
  { name }: HostedRepository,
  { artifactDirectory, version, files }: SourceModule,
): Promise<Result<boolean, Refusal>> {
  if (version === undefined) return ok(false)
  const key = { repository: name, artifactDirectory }
  return readIsComplete(store, key, version, decodeFileFacts(files))
}

function presenceOf(isVersionListed: boolean, files: readonly Entry[]): ModulePlan['presence'] {
  if (isVersionListed) return 'listed'
  return files.length > 0 ? 'unlisted' : 'absent'
}

function isClash({ stored, existing }: CopiedFile): boolean {
  const existingRecord = existing?.record
  if (existingRecord === undefined) return false
  return existingRecord.sums.sha256 !== stored.record.sums.sha256 || isQuarantined(existingRecord)
}

function incompleteRefusal({ name }: HostedRepository, module: SourceModule): Refusal {
  const reason = 'a POM or main file is missing, or a checksum did not match'
  return refusal('policy', `${moduleName(module)} is not complete in '${name}': ${reason}.`)
}

function clashRefusal({ name }: HostedRepository, file: CopiedFile): Refusal {
  const { path } = file.to
  if (file.existing?.record.sums.sha256 === file.stored.record.sums.sha256) {
    return refusal(
      'exists',
      `'${name}' already has ${path}, but hides it because a checksum did not match. Delete that file first.`,
    )
  }
  return refusal(
    'exists',
    `'${name}' already has ${path} with different content. Releases cannot be overwritten.`,
  )
}

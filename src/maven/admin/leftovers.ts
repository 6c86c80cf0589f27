/**
 * Checks for leftovers: files, trash and permissions are tied to a repository's name, so they
 * survive its removal or a change of its URL. The files may be the last copies, so they are
 * reported and never deleted automatically. A new repository inherits them only on request.
 */

import { err, ok, type Result } from '../../base/result.ts'
import { shellWord } from '../../base/shell-word.ts'
import { showCount } from '../../base/text.ts'
import type { RepositoryHost } from '../../slice/index.ts'
import { type Refusal, refusal } from '../model/refusal.ts'
import type { RepositoryChange } from '../repositories/repository.ts'
import { decodeRecord } from '../store/record.ts'
import type { ArtifactStore } from '../store/store.ts'
import type { Tree } from '../store/tree.ts'
import { firstOf, streamVersions, walkDirectories } from '../store/walk.ts'
import type { Trash } from '../write/trash/trash.ts'

export type LeftoverParts = {
  readonly store: ArtifactStore
  readonly tree: Tree
  readonly trash: Trash
  readonly context: Pick<RepositoryHost, 'rightsOn'>
}

/** A warning about a leftover. `revokeCommand` is set if the leftover is a permission. */
export type LeftoverWarning = {
  readonly text: string
  readonly revokeCommand?: string
  /** Set if a new repository would take over the leftover. */
  readonly isInherited?: boolean
}

type Warnings = Result<readonly LeftoverWarning[], Refusal>

type SampleFile =
  | { readonly kind: 'deployed'; readonly path: string }
  | { readonly kind: 'copy'; readonly path: string; readonly url: string }

/** Maximum number of permission warnings. More would bury the other warnings. */
const PERMISSIONS_SHOWN_MAX = 10

/**
 * Returns warnings about the leftovers that a repository change creates or inherits, or an error if
 * existing files rule out the change.
 */
export async function checkLeftovers(
  parts: LeftoverParts,
  change: RepositoryChange,
): Promise<Warnings> {
  const warnings = await findLeftovers(parts, change)
  if (!warnings.ok || change.before !== undefined || change.after === undefined) return warnings
  return ok(warnings.value.map((warning) => ({ ...warning, isInherited: true })))
}

export function inheritanceRefusal(
  name: string,
  warnings: readonly string[],
): Refusal & { readonly next: string } {
  const heading = `An earlier repository named '${name}' was removed, and the new one would inherit what it left.`
  return {
    kind: 'exists',
    detail: [heading, ...warnings.map((text) => `(${text})`)].join(' '),
    next: 'If that is intended, add --inherit. Otherwise choose another name, or remove what is left.',
  }
}

async function findLeftovers(parts: LeftoverParts, change: RepositoryChange): Promise<Warnings> {
  const { name, before, after } = change
  const hasNewUrl = before?.type === 'proxy' && after?.type === 'proxy' && before.url !== after.url
  const type = (after ?? before)?.type
  const isSettingsChange = before && after && !hasNewUrl
  if (type === 'group' || isSettingsChange) return ok([])
  if (type === 'cache') return permissionWarnings(parts, change)
  const file = await findSampleFile(parts, name)
  if (!file.ok) return file
  const conflict = file.value && conflictOf(change, file.value)
  if (conflict !== undefined) return err(conflict)
  const trash = await trashWarnings(parts, name)
  if (!trash.ok) return trash
  const permissions = await permissionWarnings(parts, change)
  if (!permissions.ok) return permissions
  const files = file.value === undefined ? [] : fileWarnings(change, file.value)
  const contentWarnings = [...files, ...trash.value].map((text) => ({ text }))
  return ok([...contentWarnings, ...permissions.value])
}

/**
 * Finds any one file in the repository, including files outside the Maven layout, such as sites and
 * sbt plugins.
 */
async function findSampleFile(
  { store, tree }: LeftoverParts,
  name: string,
): Promise<Result<SampleFile | undefined, Refusal>> {
  for await (const directory of walkDirectories(tree, name, '')) {
    if (!directory.ok) return directory
    const version = await firstOf(streamVersions(store, name, directory.value))
    if (!version.ok) return version
    const [file] = version.value?.files ?? []
    if (file === undefined) continue
    const { origin } = decodeRecord(file.value)
    const path = file.sortKey
    return ok(origin ? { kind: 'copy', path, url: origin.url } : { kind: 'deployed', path })
  }
  return ok(undefined)
}

/**
 * Returns an error if the file rules out removing a hosted repository, or reusing the name for
 * another type of repository.
 */
function conflictOf(
  { name, before, after }: RepositoryChange,
  file: SampleFile,
): (Refusal & { readonly next: string }) | undefined {
  if (before?.type === 'hosted') {
    const detail = `'${name}' has artifacts, such as ${file.path}: delete them first.`
    const next = `Delete each groupId or directory: aether delete <path> --repository ${shellWord(name)}`
    return { kind: 'read-only', detail, next }
  }
  if (before !== undefined) return undefined
  if (after?.type === 'hosted' && file.kind === 'copy') {
    const detail =
      `The proxy '${name}' was removed, but its cached files from ${file.url} were kept. ` +
      'A hosted repository with the same name would treat them as files that you deployed.'
    const next = `Choose another name, or delete the files permanently: aether repo evict ${shellWord(name)}`
    return { kind: 'exists', detail, next }
  }
  if (after?.type === 'proxy' && file.kind === 'deployed') {
    const detail =
      `The repository '${name}' was removed, but its deployed files were kept, such as ${file.path}. ` +
      'A proxy with the same name would treat them as cached files.'
    const next =
      'Choose another name for the proxy. To access the deployed files, recreate the repository: ' +
      `aether repo add ${shellWord(name)} --type hosted --no-public --inherit`
    return { kind: 'exists', detail, next }
  }
  return undefined
}

function fileWarnings({ name, before, after }: RepositoryChange, file: SampleFile): string[] {
  if (file.kind === 'deployed') {
    return [
      'This repository contains files deployed to an earlier repository with this name, ' +
        `such as ${file.path}. To delete them: ` +
        `aether delete <path> --repository ${shellWord(name)}`,
    ]
  }
  const evictHint = `To delete them permanently: aether repo evict ${shellWord(name)}`
  if (after?.type !== 'proxy') {
    return [
      `Its cached files are kept, and a new proxy with this name can inherit them. ${evictHint}`,
    ]
  }
  const urls =
    before?.type === 'proxy'
      ? [before.url, file.url].filter((url) => url !== after.url)
      : [file.url]
  return [...new Set(urls)].map(
    (url) =>
      `This repository still serves the files that were cached from ${url}. ${evictHint} --from ${shellWord(url)}`,
  )
}

async function trashWarnings(
  { trash }: LeftoverParts,
  name: string,
): Promise<Result<readonly string[], Refusal>> {
  const listed = await trash.list(({ repository }) => repository === name, 1)
  if (!listed.ok) return listed
  const { files } = listed.value.total
  if (files === 0) return ok([])
  return ok([
    `The trash has ${showCount(files, 'file')} that can be restored to a repository with the ` +
      'same name and type. To delete them permanently: ' +
      `aether trash purge --all --repository ${shellWord(name)}`,
  ])
}

async function permissionWarnings(
  { context }: LeftoverParts,
  { name, after }: RepositoryChange,
): Promise<Warnings> {
  const permissions = await context.rightsOn(name)
  if (!permissions.ok) return err(refusal('unavailable', permissions.error.detail))
  const effect =
    after === undefined
      ? 'remains, and a new repository with this name can inherit it'
      : 'still applies'
  const shown = permissions.value
    .slice(0, PERMISSIONS_SHOWN_MAX)
    .map(({ description, revokeCommand }) => ({
      text: `The ${description} ${effect}. To revoke it: ${revokeCommand}`,
      revokeCommand,
    }))
  const hiddenCount = permissions.value.length - shown.length
  const hiddenNotice = `Not shown: ${showCount(hiddenCount, 'more permission')}. See aether access list, aether token list and aether trust list.`
  return ok(hiddenCount > 0 ? [...shown, { text: hiddenNotice }] : shown)
}

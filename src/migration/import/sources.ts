/** Detects the type of import source at a directory or URL. */
import { stat } from 'node:fs/promises'
import { basename, resolve, sep } from 'node:path'
import { err, ok, type Result } from '../../base/result.ts'
import type { Caller } from '../../client/caller.ts'
import { type Failure, fileFailure, refused } from '../../client/failure.ts'
import { DirectoryTree } from './directory.ts'
import type { FileTree } from './file-tree.ts'
import type { ImportFlags } from './flags.ts'
import { findGradleCache, walkGradleCache } from './gradle-cache.ts'
import { isIvyCache } from './ivy-cache.ts'
import { ListingTree } from './listing.ts'
import { findBlobStores, walkBlobStores } from './nexus.ts'
import { NexusAssets, supportsAssetsApi } from './nexus-assets.ts'
import { findRepositoryRoots, hasArtifacts } from './repository-roots.ts'
import type { Finding, Source } from './source.ts'
import { mayBeCopy } from './target.ts'
import { type Position, walkFiles } from './tree.ts'

export const GRADLE = "Gradle's cache"

export async function openSource(
  from: string,
  flags: ImportFlags,
  { environment }: Caller,
): Promise<Result<Source, Failure>> {
  if (/^https?:/i.test(from)) return openServer(from, flags, environment.env)
  const found = await openDirectory(from, resolve(environment.cwd, from), flags)
  return found.ok ? ok({ ...found.value, isLocal: true }) : found
}

async function openServer(
  from: string,
  { remote, repositories }: ImportFlags,
  env: Caller['environment']['env'],
): Promise<Result<Source, Failure>> {
  const opened = await ListingTree.open(from, env, remote)
  if (!opened.ok) return opened
  const tree = opened.value
  const catalog = await tree.repositories(repositories && [...repositories.keys()])
  const isSingle = catalog === undefined
  const root = { repository: basename(from), directory: tree.root, path: [] }
  const { leftOut, others } = catalog ?? { leftOut: [], others: [] }
  const positions = proxiesFirst(catalog?.positions ?? [root])
  const kind = describeRepositories(isSingle ? [] : positions)
  const nexusRepositories = positions.flatMap((position) => tree.nexusRepositoryAt(position) ?? [])
  const [firstNexusRepository] = nexusRepositories
  const isAllNexus = nexusRepositories.length === positions.length
  if (
    firstNexusRepository &&
    isAllNexus &&
    (await supportsAssetsApi(tree.remote, firstNexusRepository))
  ) {
    const { list, findings, findAgain, close } = new NexusAssets(tree.remote, nexusRepositories)
    return ok({ kind, isSingle, isWhole: true, leftOut, others, list, findings, findAgain, close })
  }
  const findings = () => walkRepositories(tree, positions)
  const source = isSingle
    ? await openRepositories(tree, from)
    : { kind, isSingle, isWhole: true, leftOut, others, findings }
  const warning = firstNexusRepository === undefined ? undefined : NO_ASSETS_API_WARNING
  return ok({ ...source, findAgain: source.findings, warning })
}

const NO_ASSETS_API_WARNING =
  'Nexus does not respond at /service/rest/v1/assets, so files are imported without their publisher and last download time.'

async function openDirectory(
  from: string,
  directory: string,
  { raw }: ImportFlags,
): Promise<Result<Source, Failure>> {
  try {
    if (!(await stat(directory)).isDirectory()) {
      return err(refused(`${from} is a file`, 'Unpack it, and specify the directory.'))
    }
  } catch (error) {
    return err(fileFailure(from, error))
  }
  const tree = new DirectoryTree(directory)
  const stores = await findBlobStores(tree)
  if (stores.length > 0) {
    return ok({
      kind: 'blobs of Nexus',
      isSingle: false,
      findings: () => walkBlobStores(tree, stores),
    })
  }
  const cache = await findGradleCache(tree, directory.split(sep))
  if (cache)
    return ok({ kind: GRADLE, isSingle: true, findings: () => walkGradleCache(tree, cache) })
  if (await isIvyCache(tree)) {
    const next =
      'Run the build through the server instead, so that Aether downloads and caches the dependencies.'
    return err(refused(`${from} is Ivy's cache, which does not have Maven's layout`, next))
  }
  if (!raw && !(await hasArtifacts(tree))) {
    const next = 'Specify the directory of a repository. To import plain files, add --raw.'
    return err(refused(`${from} is not a Maven repository: no artifact was found in it`, next))
  }
  return ok(await openRepositories(tree, directory))
}

async function openRepositories<At>(tree: FileTree<At>, from: string): Promise<Source> {
  const { positions, others } = await findRepositoryRoots(tree)
  const [first] = positions
  const isSingle = first !== undefined && first.repository === undefined
  const named = isSingle ? [{ ...first, repository: basename(from) }] : proxiesFirst(positions)
  return {
    kind: describeRepositories(positions),
    isSingle,
    findings: () => walkRepositories(tree, named),
    others,
  }
}

/**
 * Sorts proxies first, because a deploy claims its groupId unless a proxy has cached files in it.
 */
function proxiesFirst<At>(positions: readonly Position<At>[]): readonly Position<At>[] {
  return positions.toSorted((a, b) => Number(mayBeCopy(b)) - Number(mayBeCopy(a)))
}

function describeRepositories(positions: readonly Position<unknown>[]): string {
  const names = positions.flatMap(({ repository }) => repository ?? [])
  return names.length === 0 ? 'a Maven repository' : `the repositories ${names.sort().join(', ')}`
}

async function* walkRepositories<At>(
  tree: FileTree<At>,
  positions: readonly Position<At>[],
): AsyncGenerator<Finding> {
  for (const position of positions) yield* walkFiles(tree, position)
}

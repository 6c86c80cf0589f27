import { stat } from 'node:fs/promises'
import { basename, resolve, sep } from 'node:path'
import { listRepositories } from '../../../api-types/repositories.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { METADATA_FILE } from '../../../maven/index.ts'
import { callRepository } from '../../client/api.ts'
import type { Outcome, Session } from '../../client/session.ts'
import { type Failure, fileFailure, refused } from '../../output/failure.ts'
import { upstreamsOf } from '../mirror/status.ts'
import { Copies } from './copies.ts'
import { DirectoryTree } from './directory.ts'
import type { FileTree } from './file-tree.ts'
import { filesOfCache, gradleCacheIn } from './gradle-cache.ts'
import { isIvyCache } from './ivy-cache.ts'
import { ListingTree } from './listing.ts'
import { blobStoresIn, blobsIn } from './nexus.ts'
import { type ImportFlags, ImportReport } from './report.ts'
import { findRepositoryRoots } from './repository-roots.ts'
import type { Finding, Source, SourceFile } from './source.ts'
import { type Known, Targets, USUAL } from './target.ts'
import { filesBelow, type Position } from './tree.ts'
import { ImportUpload, type Taken } from './upload.ts'

/**
 * The server syncs the files that arrive together at once, so many at a time are much faster than
 * one after the other.
 */
const UPLOADS_MAX = 64

/**
 * `aether import <directory or URL>`: brings the repositories of another server, or of Maven on
 * this machine, to this one.
 */
export async function importFrom(from: string, flags: ImportFlags, session: Session): Outcome {
  const { server, repository } = session
  const source = await sourceAt(from, session)
  if (!source.ok) return source
  const known = await repositoriesOf(session)
  if (!known.ok) return known
  const proxies = await proxiesOf(known.value, session)
  const asCached = flags.asCached === true
  const isOfCopies = asCached || (source.value.kind === GRADLE && repository === undefined)
  if (isOfCopies && known.value === USUAL && proxies.length > 0) {
    return err(
      refused('only an administrator may import cached files', 'Name a token with --token.'),
    )
  }
  if (asCached && proxies.length === 0) {
    return err(refused('the server has no repository for cached files', 'aether repo add central'))
  }
  const targets = new Targets(known.value, repository, source.value.isSingle)
  const copies = new Copies({
    server,
    targets,
    proxies,
    asCached,
    isNamed: repository !== undefined,
  })
  const report = new ImportReport(from, source.value, session)
  if (isOfCopies && proxies.length === 0) report.warn(NO_PROXY)
  const small = server.smallUploads(UPLOADS_MAX)
  const upload = new ImportUpload(server, small, targets)
  const take = async (found: SourceFile): Promise<Result<Taken, Failure>> => {
    const sorted = await copies.sort(found)
    if (flags.dryRun) return ok(planOf(sorted.file, targets))
    const taken = await upload.take(sorted.file)
    if (!taken.ok || 'missing' in taken.value) return taken
    const removed = await copies.removeEarlier(sorted)
    return removed.ok ? taken : removed
  }
  try {
    const failure = await takeAll(source.value.findings, take, report)
    return report.end(failure, copies.hidden(), flags)
  } finally {
    small.close()
  }
}

const GRADLE = "Gradle's cache"

const NO_PROXY =
  'The server has no proxy repository, so these copies count as deployed. After aether repo add ' +
  'central, repeat the import with --as-cached: otherwise they hide all other versions.'

/** Recognises what is there. */
async function sourceAt(from: string, { environment }: Session): Promise<Result<Source, Failure>> {
  if (/^https?:/i.test(from)) {
    const opened = await ListingTree.open(from, environment.env)
    if (!opened.ok) return opened
    const tree = opened.value
    const positions = await tree.repositories()
    if (positions.length === 0) return ok(await repositoriesIn(tree, from))
    return ok({ kind: kindOf(positions), isSingle: false, findings: filesOf(tree, positions) })
  }
  const directory = resolve(environment.cwd, from)
  try {
    if (!(await stat(directory)).isDirectory()) {
      return err(refused(`${from} is a file`, 'Unpack it, and name the directory.'))
    }
  } catch (error) {
    return err(fileFailure(from, error))
  }
  const tree = new DirectoryTree(directory)
  const stores = await blobStoresIn(tree)
  if (stores.length > 0)
    return ok({ kind: 'blobs of Nexus', isSingle: false, findings: blobsIn(tree, stores) })
  const cache = await gradleCacheIn(tree, directory.split(sep))
  if (cache) return ok({ kind: GRADLE, isSingle: true, findings: filesOfCache(tree, cache) })
  if (await isIvyCache(tree)) {
    const next = 'Run the build through the server instead: it keeps what it fetches.'
    return err(refused(`${from} is Ivy's cache, which does not have Maven's layout`, next))
  }
  return ok(await repositoriesIn(tree, directory))
}

async function repositoriesIn<At>(tree: FileTree<At>, from: string): Promise<Source> {
  const { positions, others } = await findRepositoryRoots(tree)
  const [only] = positions
  const isSingle = only !== undefined && only.repository === undefined
  const named = isSingle ? [{ ...only, repository: basename(from) }] : positions
  return { kind: kindOf(positions), isSingle, findings: filesOf(tree, named), others }
}

function kindOf(positions: readonly Position<unknown>[]): string {
  const names = positions.flatMap(({ repository }) => repository ?? [])
  return names.length === 0 ? 'a Maven repository' : `the repositories ${names.join(', ')}`
}

async function* filesOf<At>(
  tree: FileTree<At>,
  positions: readonly Position<At>[],
): AsyncGenerator<Finding> {
  for (const position of positions) yield* filesBelow(tree, position)
}

/**
 * The server's repositories. Only an administrator may see them, and bring copies of other servers.
 */
async function repositoriesOf({ server }: Session): Promise<Result<readonly Known[], Failure>> {
  const listed = await callRepository(server, listRepositories, {})
  if (listed.ok) return ok(listed.value.repositories)
  const { statusCode } = listed.error
  return statusCode === 401 || statusCode === 403 ? ok(USUAL) : listed
}

/** The names of the `proxy` repositories, `central` first: it has most of what others have. */
async function proxiesOf(known: readonly Known[], { server }: Session): Promise<readonly string[]> {
  const listed = known === USUAL ? await upstreamsOf(server) : ok(known)
  const names = (listed.ok ? listed.value : []).filter(({ url }) => url).map(({ name }) => name)
  return names.toSorted((a, b) => Number(b === 'central') - Number(a === 'central'))
}

function planOf(file: SourceFile, targets: Targets): Taken {
  const target = targets.of(file)
  return 'missing' in target ? target : { ...target, isNew: true, sizeBytes: 0 }
}

/**
 * Takes many files at once, and the metadata of a directory after all files in it. Ends with what
 * stopped it, if anything did.
 */
async function takeAll(
  findings: AsyncIterable<Finding>,
  take: (file: SourceFile) => Promise<Result<Taken, Failure>>,
  report: ImportReport,
): Promise<Failure | undefined> {
  const underWay = new Set<Promise<void>>()
  let next = Promise.withResolvers<void>()
  let failure: Failure | undefined
  const work = async (file: SourceFile, before: readonly Promise<void>[]) => {
    await Promise.all(before)
    const taken = failure === undefined ? await take(file) : err(failure)
    if (taken.ok) report.add(file, taken.value)
    else failure ??= taken.error
  }
  for await (const finding of findings) {
    if (failure !== undefined) break
    if (!('path' in finding)) {
      if ('skipped' in finding) report.skip(finding)
      else report.add(finding, { missing: finding.why })
      continue
    }
    const isMetadata = finding.path.endsWith(METADATA_FILE)
    const done = work(finding, isMetadata ? [...underWay] : []).finally(() => {
      underWay.delete(done)
      next.resolve()
    })
    underWay.add(done)
    while (underWay.size >= UPLOADS_MAX) {
      await next.promise
      next = Promise.withResolvers()
    }
  }
  await Promise.all(underWay)
  return failure
}

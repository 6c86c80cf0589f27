import { listRepositories } from '../../../api-types/repositories.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { shellWord } from '../../../base/shell-word.ts'
import { callRepository } from '../../../client/api.ts'
import { type Failure, refused } from '../../../client/failure.ts'
import { fetchUpstreams } from '../../../client/upstreams.ts'
import { Copies } from '../../../migration/import/copies.ts'
import type { ImportFlags } from '../../../migration/import/flags.ts'
import { ImportRun } from '../../../migration/import/import-run.ts'
import { readAccepted } from '../../../migration/import/leftovers.ts'
import type { Source } from '../../../migration/import/source.ts'
import { GRADLE, openSource } from '../../../migration/import/sources.ts'
import { StoredFiles } from '../../../migration/import/stored-files.ts'
import {
  DEFAULT_REPOSITORIES,
  type KnownRepository,
  Targets,
} from '../../../migration/import/target.ts'
import { ImportUpload, UPLOADS_MAX } from '../../../migration/import/upload.ts'
import type { CommandOutcome, Session } from '../../session/session.ts'
import { ImportProgress } from './progress.ts'
import { confirmedGroups, listedGroups } from './public-groups.ts'
import { ImportReport } from './report.ts'

/**
 * Implements `aether import`. Copies the repositories of another server, or a local Maven
 * repository, with their history. Only new files are transferred. If the source is a running
 * server, both servers are then compared where possible. The command fails if a file is missing or
 * differs.
 */
export async function importFrom(
  from: string,
  flags: ImportFlags,
  session: Session,
): CommandOutcome {
  const source = await openSource(from, flags, session)
  if (!source.ok) return source
  try {
    return await importSource(from, source.value, flags, session)
  } finally {
    source.value.close?.()
  }
}

/** Imports from a source that is already open. The caller closes the source. */
export async function importSource(
  from: string,
  source: Source,
  flags: ImportFlags,
  session: Session,
): CommandOutcome {
  const { server, repository } = session
  const accepted = await readAccepted(flags.acceptLeftovers, session.environment.cwd)
  if (!accepted.ok) return accepted
  const isAccepted = accepted.value
  const serverRepositories = await fetchRepositories(session)
  if (!serverRepositories.ok) return serverRepositories
  const proxies = await fetchProxyNames(serverRepositories.value, session)
  const asCached = flags.asCached === true
  const importsCachedFiles = asCached || (source.kind === GRADLE && repository === undefined)
  const isAdministrator = serverRepositories.value !== DEFAULT_REPOSITORIES
  if (importsCachedFiles && !isAdministrator && proxies.length > 0) {
    return err(
      refused(
        'only an administrator may import cached files',
        'Specify an admin token with --token.',
      ),
    )
  }
  if (asCached && proxies.length === 0) {
    return err(
      refused(
        '--as-cached requires a proxy repository, but the server has none',
        'aether repo add central',
      ),
    )
  }
  const { publicGroups } = flags
  const listed = publicGroups === undefined ? undefined : listedGroups(publicGroups)
  // Gradle's cache does not say which of several upstreams a file came from.
  const looksUp = asCached || (importsCachedFiles && proxies.length > 1)
  const mayLookUp = looksUp ? (listed ?? (await confirmedGroups(source, session))) : ok(() => true)
  if (!mayLookUp.ok) return mayLookUp
  const targets = new Targets(serverRepositories.value, {
    requestedName: repository,
    isSingle: source.isSingle,
    targetBySource: flags.repositories,
  })
  const progress = new ImportProgress(session)
  const report = new ImportReport(from, source, session, progress, isAccepted)
  if (importsCachedFiles && proxies.length === 0) report.warn(NO_PROXY_WARNING)
  const { findAgain } = source
  const opened = await StoredFiles.open(server)
  if (!opened.ok) return opened
  if (source.warning !== undefined) report.warn(source.warning)
  // A string is the reason why the server cannot preserve timestamps.
  if (typeof opened.value === 'string') {
    const comparisonNote = findAgain
      ? ', and are not compared with the source server afterwards'
      : ''
    report.warn(
      `${opened.value} The files are imported with today's date as their deploy date${comparisonNote}.`,
    )
  }
  const stored = typeof opened.value === 'string' ? undefined : opened.value
  const copies = new Copies({
    server,
    stored,
    targets,
    proxies,
    asCached,
    mayLookUp: mayLookUp.value,
    hasRepositoryFlag: repository !== undefined,
  })
  const smallUploads = server.smallUploads(UPLOADS_MAX)
  const overwrites = flags.overwrite === true
  const upload = new ImportUpload({ server, smallUploads, targets, stored, overwrites })
  const parts = { server, source, targets, copies, upload, report, progress, isAccepted }
  const run = new ImportRun(parts)
  try {
    let failure = await run.copy(flags.dryRun === true)
    const canCompare = findAgain !== undefined && stored !== undefined && !flags.dryRun
    if (failure === undefined && canCompare) failure = await run.compare(findAgain())
    if (stored !== undefined) warnOfAgeRules(serverRepositories.value, report)
    if (repository !== undefined) warnOfOtherTargets(repository, report)
    const hidden = await copies.findHiddenArtifacts()
    const claimFailure = await copies.removeUnusedClaims()
    return report.end(failure ?? claimFailure, hidden, flags)
  } finally {
    smallUploads.close()
  }
}

/** Warns about each repository that received new files and has a cleanup rule based on age. */
function warnOfAgeRules(repositories: readonly KnownRepository[], report: ImportReport): void {
  for (const { name, type, keepAge, keepUsed, keepFilesAge, keepFilesUsed } of repositories) {
    const hasAgeRule = type === 'hosted' && (keepAge ?? keepUsed ?? keepFilesAge ?? keepFilesUsed)
    if (hasAgeRule && report.hasNewFilesIn(name)) report.warn(originalDatesWarning(name))
  }
}

/** Warns if files went to other repositories than the `requested` repository. */
function warnOfOtherTargets(requested: string, report: ImportReport): void {
  const others = report.repositories().filter((name) => name !== requested)
  if (others.length > 0) report.warn(otherTargetsWarning(requested, others))
}

function otherTargetsWarning(requested: string, others: readonly string[]): string {
  return `Files are imported into ${others.join(', ')} instead of ${requested}. A file goes to the repository that has the same name as its source repository. A file also goes elsewhere if ${requested} does not accept it.`
}

function originalDatesWarning(repository: string): string {
  const preview = `aether repo cleanup ${shellWord(repository)} --dry-run`
  return `The cleanup rules of ${repository} use the original dates of imported files. Preview what they would remove: ${preview}`
}

const NO_PROXY_WARNING =
  'The server has no proxy repository, so these cached files are imported as hosted artifacts. ' +
  'They will hide all upstream versions of the same artifacts. To prevent that, run ' +
  'aether repo add central, and repeat the import with --as-cached.'

/**
 * Lists the server's repositories. Only administrators may do that, so other users get the default
 * list `DEFAULT_REPOSITORIES`, and cannot import cached files.
 */
async function fetchRepositories({
  server,
}: Session): Promise<Result<readonly KnownRepository[], Failure>> {
  const listed = await callRepository(server, listRepositories, {})
  if (listed.ok) return ok(listed.value.repositories)
  const { statusCode } = listed.error
  return statusCode === 401 || statusCode === 403 ? ok(DEFAULT_REPOSITORIES) : listed
}

/**
 * Returns the names of the proxy repositories. `central` comes first, because it is the most likely
 * to have a file.
 */
async function fetchProxyNames(
  serverRepositories: readonly KnownRepository[],
  { server }: Session,
): Promise<readonly string[]> {
  const listed =
    serverRepositories === DEFAULT_REPOSITORIES
      ? await fetchUpstreams(server)
      : ok(serverRepositories)
  const repositories = listed.ok ? listed.value : []
  const names = repositories.filter(({ url }) => url).map(({ name }) => name)
  if (!names.includes('central')) return names
  return ['central', ...names.filter((name) => name !== 'central')]
}

/** Reads the reports and the public proxies of this node's repository. */
import { listPublicProxies } from '../api-types/repositories.ts'
import { NO_PROXIES, type PublicProxies } from '../base/build-setup.ts'
import type { HostedSlice } from '../bootstrap/hosted-slice.driver.ts'
import type { Principal, RecentFilesQuery } from '../slice/index.ts'
import { readMethod } from './api/admin/read-method.ts'
import { repositoryMethods } from './artifacts.ts'

/** Returns this node's upstream report, or undefined if its repository is not running. */
export async function readRemotesReport(slice: HostedSlice): Promise<unknown> {
  const report = await repositoryMethods(slice).remotes()
  return report.ok ? report.value : undefined
}

/**
 * Indexes this node's latest deploys, and returns the indexer report. Returns undefined if the
 * repository is not running or is too old.
 */
export async function refreshIndexerReport(slice: HostedSlice): Promise<unknown> {
  const report = await repositoryMethods(slice).indexer({})
  return report.ok ? report.value : undefined
}

/** Returns undefined if the repository is not running or is too old. */
export async function readRecentFilesReport(
  slice: HostedSlice,
  query: RecentFilesQuery,
): Promise<unknown> {
  const report = await repositoryMethods(slice).recentFiles(query)
  return report.ok ? report.value : undefined
}

/**
 * Returns the public proxy repositories that `reader` may see, or all of them if `reader` is
 * omitted. Returns none if this node's repository is not running or is too old.
 */
export async function readPublicProxies(
  slice: HostedSlice,
  reader?: Principal,
): Promise<PublicProxies> {
  const mayReadAll = reader === undefined || reader.may('read')
  if (!mayReadAll) {
    // The admin method checks the reader's permission for each repository.
    return (await readMethod(slice, listPublicProxies, {}, reader)) ?? NO_PROXIES
  }
  // The service method has no caller, and returns the unfiltered list.
  const found = await repositoryMethods(slice).publicProxies({})
  return found.ok ? found.value : NO_PROXIES
}

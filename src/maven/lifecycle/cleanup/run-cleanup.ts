import { ok, type Result } from '../../../base/result.ts'
import type { Refusal } from '../../model/refusal.ts'
import type { Member } from '../../repositories/repository.ts'
import { warningsOn } from '../../repositories/warnings.ts'
import { Cleanup, type CleanupOptions, type CleanupParts, type CleanupReport } from './cleanup.ts'
import { FileExpiry } from './file-expiry.ts'
import { KeptList } from './kept-list.ts'
import { RuleLimits } from './rule-limits.ts'

const NO_VERSIONS = {
  versions: 0,
  files: 0,
  bytes: 0,
  keptVersions: 0,
  neededVersions: 0,
  listed: [],
  needed: [],
  unreadable: [],
  surplus: undefined,
}

/** Applies the rules of a hosted repository, or of a proxy, which has only rules for files. */
export async function runCleanup(
  parts: CleanupParts,
  options: Omit<CleanupOptions, 'repository'> & { readonly repository: Member },
): Promise<Result<CleanupReport, Refusal>> {
  const { repository } = options
  if (repository.type === 'hosted') return new Cleanup(parts, { ...options, repository }).run()
  const kept = new KeptList(options)
  const limits = new RuleLimits(repository)
  const expired = await new FileExpiry(parts, { ...options, limits, kept }).run()
  if (!expired.ok) return expired
  const warnings = warningsOn(repository)
  return ok({ ...NO_VERSIONS, kept: kept.listed, expired: expired.value, warnings })
}

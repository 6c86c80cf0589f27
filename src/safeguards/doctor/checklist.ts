import { checkApplications, checkIsolation } from './application-checks.ts'
import { checkBackup, checkBackupKey } from './backup-checks.ts'
import { checkRouteCertificates } from './certificate-check.ts'
import { checkClaims, checkStoppedCopies } from './claim-checks.ts'
import { checkFounding, checkSharedSettings } from './cluster-checks.ts'
import { checkCpu } from './cpu-check.ts'
import { checkCopies, checkDisks, checkObjectStore } from './data-checks.ts'
import type { Facts } from './facts.ts'
import type { Check, Finding } from './finding.ts'
import { checkLinkEncryption, checkLinks } from './link-checks.ts'
import { checkClocks, checkJobs, checkLimits, checkVersions } from './operation-checks.ts'
import {
  checkAnonymousAccess,
  checkClusterTls,
  checkEncryption,
  checkKeys,
  checkPrivateGroups,
  checkTls,
  checkTokens,
} from './security-checks.ts'
import { checkTokenExpiry } from './token-expiry-check.ts'
import { checkUpstreams } from './upstream-checks.ts'
import { checkZones } from './zone-check.ts'

/** All checks, by the names used in `--json` output. An inapplicable check returns no findings. */
const CHECKLIST: Readonly<Record<string, Check>> = {
  tls: checkTls,
  'cluster-tls': checkClusterTls,
  'link-encryption': checkLinkEncryption,
  encryption: checkEncryption,
  keys: checkKeys,
  'anonymous-access': checkAnonymousAccess,
  tokens: checkTokens,
  'token-expiry': checkTokenExpiry,
  'private-groups': checkPrivateGroups,
  'stopped-copies': checkStoppedCopies,
  claims: checkClaims,
  upstreams: checkUpstreams,
  backup: checkBackup,
  'backup-key': checkBackupKey,
  copies: checkCopies,
  zones: checkZones,
  founding: checkFounding,
  'shared-settings': checkSharedSettings,
  links: checkLinks,
  clocks: checkClocks,
  cpu: checkCpu,
  disks: checkDisks,
  'object-store': checkObjectStore,
  limits: checkLimits,
  jobs: checkJobs,
  versions: checkVersions,
  isolation: checkIsolation,
  applications: checkApplications,
  certificates: checkRouteCertificates,
}

export type NamedFinding = Finding & { readonly check: string }

/** Runs all checks and returns their findings, without duplicates. */
export function runChecklist(facts: Facts): NamedFinding[] {
  const findings = Object.entries(CHECKLIST).flatMap(([check, run]) =>
    run(facts).map((finding) => ({ check, ...finding })),
  )
  const distinct = new Map(findings.map((finding) => [JSON.stringify(finding), finding]))
  return [...distinct.values()]
}

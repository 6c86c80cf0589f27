/** All entry points that add or remove files, and the rules that differ between them. */

import type { Principal } from '../../slice/index.ts'

/** The author of a change to a repository, and the entry point used. */
export type Actor<Entry extends EntryPoint = EntryPoint> = {
  readonly entryPoint: Entry
  /** The author in the audit log, and the publisher of deployed files. */
  readonly name: string
  /** `principal` and `address` are absent for changes that the server initiates. */
  readonly principal?: Principal
  readonly address?: string | undefined
}

export type AdmissionEntryPoint = keyof typeof ADMISSION_RULES
export type RemovalEntryPoint = keyof typeof REMOVAL_RULES
type EntryPoint = AdmissionEntryPoint | RemovalEntryPoint

/** The audit log action, and whether an entry is written per file or per version. */
type AuditRule = readonly [action: string, each: 'file' | 'version'] | undefined

type AdmissionRules = {
  /**
   * False if the entry point is internal, or checks a broader permission than deploying one file.
   */
  readonly needsDeployPermission: boolean
  readonly obeysBlocks: boolean
  readonly audit: AuditRule
}

export const ADMISSION_RULES = {
  /** A PUT, a Nexus upload form, `aether import`, or a call from a slice. */
  deploy: { needsDeployPermission: true, obeysBlocks: true, audit: ['deploy', 'file'] },
  promotion: { needsDeployPermission: false, obeysBlocks: true, audit: ['promote', 'version'] },
  /** Publishing a stage's files to its destination. */
  publication: { needsDeployPermission: true, obeysBlocks: true, audit: ['publish', 'version'] },
  restore: { needsDeployPermission: false, obeysBlocks: true, audit: ['restore', 'version'] },
  /** Importing a bundle's file into a hosted repository. */
  bundle: { needsDeployPermission: false, obeysBlocks: true, audit: ['deploy', 'file'] },
  /** An upstream file that an administrator or a bundle imports into a proxy repository. */
  copy: { needsDeployPermission: false, obeysBlocks: true, audit: ['import', 'file'] },
  /**
   * A proxy's download from its upstream. A file with a blocked checksum is stored too, or each
   * request would fetch it again only to reject it.
   */
  fetch: { needsDeployPermission: false, obeysBlocks: false, audit: undefined },
  /** The services and Java library that ship with a node, and the version lists of bundles. */
  server: { needsDeployPermission: false, obeysBlocks: true, audit: undefined },
} as const satisfies Record<string, AdmissionRules>

export type RemovalRules = {
  /** Cause shown in the trash. Undefined deletes the files permanently. */
  readonly trashAs: 'delete' | 'clean-up' | undefined
  readonly expiresEarly?: true
  /**
   * Whether the files were selected explicitly, and not by a rule such as a cleanup's. Bundles pass
   * only such removals on to air-gapped sites, and only such removals also take a file that was
   * redeployed concurrently.
   */
  readonly isDeliberate: boolean
  readonly audit: readonly [action: string, each: 'version'] | undefined
}

export const REMOVAL_RULES = {
  delete: { trashAs: 'delete', isDeliberate: true, audit: ['delete', 'version'] },
  /** `aether delete --purge`. */
  purge: { trashAs: undefined, isDeliberate: true, audit: ['delete', 'version'] },
  /** A publisher's delete of its own release. It takes only the files that its deletion holds. */
  takeBack: { trashAs: 'delete', isDeliberate: true, audit: ['delete', 'version'] },
  /** A delete or a block that arrives in a bundle. */
  withdrawal: { trashAs: 'delete', isDeliberate: true, audit: ['delete', 'version'] },
  cleanup: { trashAs: 'clean-up', isDeliberate: false, audit: ['clean-up', 'version'] },
  /** The automatic removal of SNAPSHOT builds beyond `snapshot_builds_max`. */
  buildLimit: {
    trashAs: 'clean-up',
    expiresEarly: true,
    isDeliberate: false,
    audit: ['clean-up', 'version'],
  },
  /** The completeness marks of an artifact without files. */
  marks: { trashAs: undefined, isDeliberate: false, audit: undefined },
  /** The files of a published or dropped stage. */
  stage: { trashAs: undefined, isDeliberate: true, audit: undefined },
  /** The modules of a release that a restored backup contains only in part. */
  partialRelease: { trashAs: 'delete', isDeliberate: false, audit: ['delete', 'version'] },
  /** Eviction from a proxy's cache. `ProxyStorage` writes one audit entry for the whole run. */
  eviction: { trashAs: undefined, isDeliberate: false, audit: undefined },
} as const satisfies Record<string, RemovalRules>

/** Author name for changes that the server initiates. */
export const SERVER = 'aether'

export function clientActor<Entry extends EntryPoint>(
  entryPoint: Entry,
  principal: Principal,
  address: string | undefined,
): Actor<Entry> {
  return { entryPoint, name: principal.name, principal, address }
}

export function serverActor<Entry extends EntryPoint>(
  entryPoint: Entry,
  name = SERVER,
): Actor<Entry> {
  return { entryPoint, name }
}

/** Bounds the memory that connections take; each costs some tens of kilobytes. */
const CONNECTIONS_MAX = 10_000

/**
 * The share of the process's open files that connections may take. The rest is for the storage: a
 * file that it cannot open counts as a failed disk and stops the node, which clients must not be
 * able to cause.
 */
const SHARE_OF_OPEN_FILES = 0.25

/** The most concurrent connections, by the system's limit of open files. */
export function connectionLimit(): number {
  return Math.min(CONNECTIONS_MAX, Math.floor((openFilesMax() ?? Infinity) * SHARE_OF_OPEN_FILES))
}

/** Undefined where the system sets no limit. */
export function openFilesMax(): number | undefined {
  const { userLimits } = process.report.getReport() as {
    readonly userLimits?: { readonly open_files?: { readonly soft: number | 'unlimited' } }
  }
  const openFiles = userLimits?.open_files?.soft
  return typeof openFiles === 'number' ? openFiles : undefined
}

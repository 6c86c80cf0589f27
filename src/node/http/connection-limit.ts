/** Connection limit that bounds memory use. Each connection costs tens of kilobytes. */
const CONNECTIONS_MAX = 10_000

/**
 * Share of the open file limit that connections may use. The rest is reserved for storage: a
 * failure to open a file counts as a disk failure and stops the node, and clients must not be able
 * to cause that.
 */
const SHARE_OF_OPEN_FILES = 0.25

/** Returns the maximum number of concurrent connections, based on the open file limit. */
export function connectionLimit(): number {
  return Math.min(CONNECTIONS_MAX, Math.floor((openFilesMax() ?? Infinity) * SHARE_OF_OPEN_FILES))
}

type Report = {
  readonly userLimits?: { readonly open_files?: { readonly soft: number | 'unlimited' } }
}

/** The process's limits. They are read once, because a report blocks the event loop. */
let userLimits: Report['userLimits']

/** Returns the soft limit on open files, or undefined if there is none. */
export function openFilesMax(): number | undefined {
  // By default, a report resolves the addresses of every open socket, on the main thread.
  Object.assign(process.report, { excludeNetwork: true })
  userLimits ??= (process.report.getReport() as Report).userLimits ?? {}
  const openFiles = userLimits.open_files?.soft
  return typeof openFiles === 'number' ? openFiles : undefined
}

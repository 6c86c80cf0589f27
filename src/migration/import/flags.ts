import type { RemoteServer } from './remote-server.ts'

export type ImportFlags = {
  /** Accepts a directory without artifacts. */
  readonly raw?: true
  readonly dryRun?: boolean
  readonly asCached?: boolean
  /** The groupIds that `asCached` may look up, separated by commas. */
  readonly publicGroups?: string
  readonly overwrite?: boolean
  /** Path of a file that lists the source files whose import may fail. */
  readonly acceptLeftovers?: string | undefined
  /** Client for the source server, with credentials. The default credentials are in `~/.netrc`. */
  readonly remote?: RemoteServer
  /** Target repository by source repository name. If set, only these repositories are copied. */
  readonly repositories?: ReadonlyMap<string, string>
}

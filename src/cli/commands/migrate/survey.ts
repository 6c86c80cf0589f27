import type { Endpoint } from '../../../migration/endpoints.ts'
import type { Source } from '../../../migration/import/source.ts'
import type { Inventory } from '../../../migration/inventory.ts'
import type { Translation } from '../../../migration/translation.ts'
import type { ConfigurationSteps } from './configuration-steps.ts'

/** The state of both servers before the migration changes anything. */
export type Survey = {
  readonly steps: ConfigurationSteps
  readonly translation: Translation
  readonly source: Source
  /** The repositories to copy, as a map from source name to target name. */
  readonly copied: ReadonlyMap<string, string>
  readonly inventory: Inventory
  readonly endpoints: readonly Endpoint[]
  /** Number of requests that it took to list the source's files. */
  readonly listings: number
  /** A status line for the configuration file, and for the token script if there is one. */
  readonly written: readonly string[]
}

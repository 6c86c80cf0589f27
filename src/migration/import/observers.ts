/** Interfaces through which a running import reports progress and results to the command. */
import type { Compared } from './comparison.ts'
import type { Skipped } from './source.ts'
import type { ImportOutcome } from './upload.ts'

export type Progress = {
  /** Number of files in the current step, if known. */
  total: number | undefined
  begin(step: 'listing' | 'copying' | 'comparing'): void
  show(done: number): void
}

export type Results = {
  /** Result of comparing both servers. Set once the comparison is complete. */
  compared: Compared | undefined
  /** Number of files that have been imported or have failed so far. */
  readonly files: number
  add(file: { readonly place: string }, outcome: Exclude<ImportOutcome, { skipped: string }>): void
  skip(skipped: Pick<Skipped, 'skipped'>): void
}

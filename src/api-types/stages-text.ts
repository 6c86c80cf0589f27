import { shellWord } from '../base/shell-word.ts'
import type { StageChecks } from './stages.ts'

/** Builds a suggested command with the caller's checks, of which a stage stores only `failOn`. */
export function stageCommand(verb: 'show' | 'publish', id: string, checks: StageChecks): string {
  const words = ['aether', 'stage', verb, shellWord(id)]
  if (checks.failOn) words.push('--fail-on', checks.failOn)
  if (checks.allowUnchecked) words.push('--allow-unchecked')
  if (checks.allowSnapshots) words.push('--allow-snapshots')
  return words.join(' ')
}

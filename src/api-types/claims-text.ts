import { shellWord } from '../base/shell-word.ts'

/** The way out of a claim, as refusals, the command line and the console print it. */
export function shareCommand(target: string, upstream: string): string {
  return `aether claim share ${shellWord(target)} --with ${shellWord(upstream)}`
}

/** The same for a claimed groupId, which may be the team's own: it opens only one artifact. */
export function shareOneArtifactCommand(groupId: string, upstream: string): string {
  return `aether claim share ${shellWord(groupId)}:<artifactId> --with ${shellWord(upstream)}`
}

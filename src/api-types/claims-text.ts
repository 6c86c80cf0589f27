import { shellWord } from '../base/shell-word.ts'

/**
 * Returns the command that shares a claim, as shown in errors, the command line and the console.
 */
export function shareCommand(target: string, upstream: string): string {
  return `aether claim share ${shellWord(target)} --with ${shellWord(upstream)}`
}

/**
 * Returns the command that shares one artifact of a claimed groupId. The rest of the groupId stays
 * claimed, because it may be the team's own.
 */
export function shareOneArtifactCommand(groupId: string, upstream: string): string {
  return `aether claim share ${shellWord(groupId)}:<artifactId> --with ${shellWord(upstream)}`
}

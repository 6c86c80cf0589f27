/** Messages about a newly added repository, shared by the CLI and the console. */
import type { Deployed } from '../api-types/repositories.ts'
import { shellWord } from '../base/shell-word.ts'

/** Conventional name of the Maven Central proxy. A proxy with this name gets a default URL. */
export const CENTRAL = 'central'

/** Returns the command that lets every signed-in user read a repository. */
export function grantReadCommand(repository: string): string {
  return `aether grant authenticated read --repository ${shellWord(repository)}`
}

export const CACHE_WRITERS_NOTE =
  "Anyone with write access can inject code into other users' builds. Give CI write access, and everyone else read access"

export const JOINS_PUBLIC_NOTE =
  'This repository is a member of the group public, so every build that uses that group can download its files.'

/** Maximum groupIds listed. Nobody would read a longer list. */
const GROUPS_MAX = 10

/** Lists the deployed artifacts that a new proxy does not fetch: a heading, then indented lines. */
export function describeDeployed(
  name: string,
  { artifacts, isComplete }: Deployed,
): readonly string[] {
  const groups = Map.groupBy(artifacts, (artifact) => artifact.replace(/:.*/, ''))
  if (groups.size === 0) return []
  const lines = [...groups].map(([group, groupArtifacts]) =>
    groupArtifacts.length === 1
      ? `  ${groupArtifacts[0]}`
      : `  ${group} (${groupArtifacts.length} artifacts)`,
  )
  const hiddenCount = groups.size - GROUPS_MAX
  if (hiddenCount > 0) lines.splice(GROUPS_MAX, hiddenCount, `  and ${hiddenCount} more groups`)
  if (!isComplete) lines.push('  and others')
  const heading = `${name} will not be queried for any version of these artifacts, because they were deployed to this Aether server (unless it is Maven Central, and already publishes them):`
  return [heading, ...lines]
}

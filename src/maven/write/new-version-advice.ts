import { shellWord } from '../../base/shell-word.ts'
import type { LayoutPath } from '../model/layout.ts'
import { parentOf, versionName } from '../model/selector.ts'

/** Says what to do about a release file that `repository` has with different content. */
export function newVersionAdvice(repository: string, layout: LayoutPath): string {
  const quotedTarget =
    layout.kind === 'artifact'
      ? `${shellWord(versionName(layout.artifactDirectory, layout.baseVersion))} --modules`
      : shellWord(parentOf(layout.path))
  return `Deploy a new version. If nobody uses this version, an administrator can delete it: aether delete ${quotedTarget} --repository ${shellWord(repository)}`
}

/** Handles the repositories that are migrated from raw repositories of Nexus. */

import { showCount } from '../base/text.ts'
import type { Inventory } from './inventory.ts'
import { someLines } from './some-lines.ts'
import type { Translation } from './translation.ts'

/** Names the raw files that Nexus lets users replace, and that Aether takes for releases. */
export function remarksOnRawPaths(
  { replaceableRaw = [] }: Translation,
  inventory: Inventory,
): readonly string[] {
  return replaceableRaw.flatMap((name) => {
    const { count, paths } = inventory.of(name).immutable
    if (count === 0) return []
    const head = `${name}: Aether does not replace a file whose path looks like a Maven release (<name>/<version>/<name>-<version>.*). If a job overwrites such a file, rename the file, or delete it before each upload. This applies to ${showCount(count, 'file')}:`
    return [head, ...someLines(paths, count)].join('\n')
  })
}

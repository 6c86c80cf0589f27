import { showBytes } from '../../../base/quantity.ts'
import { showCount } from '../../../base/text.ts'
import { plain } from '../../../client/plain.ts'
import { type CheckedFiles, fileOfEntry } from '../../../maven/index.ts'
import type { EntryName, Salvage } from '../../../node/index.ts'

/** The results of a salvage, with files identified by repository and path. */
export type Losses = {
  readonly intactFiles: number
  readonly newestFileMs: number
  readonly control: Salvage['control']
  /** Lost repository files, each as `<repository>/<path>`. */
  readonly lostFiles: readonly string[]
  readonly lostOthers: readonly string[]
  readonly outdated: readonly string[]
  readonly lostWrites: number
  readonly unreadable: readonly string[]
}

export function lossesOf(salvage: Salvage, files: CheckedFiles): Losses {
  const lost = [...files.lost, ...salvage.lostEntries]
  const others = lost.filter((entry) => fileOfEntry(entry) === undefined).map(nameOf)
  return {
    intactFiles: files.intact,
    newestFileMs: files.newestMs,
    control: salvage.control,
    lostFiles: sortedUnique(lost.flatMap((entry) => fileOfEntry(entry) ?? [])),
    lostOthers: sortedUnique([...others, ...salvage.brokenBlobs.map((digest) => `blob ${digest}`)]),
    outdated: sortedUnique(salvage.outdatedEntries.map(nameOf)),
    lostWrites: salvage.lostWrites,
    unreadable: [...salvage.gaps.map(describeGap), ...salvage.damagedFiles],
  }
}

/** Formats the losses for the user. Each list is truncated to `linesMax` lines. */
export function describeLosses(losses: Losses, linesMax: number): string {
  const { intactFiles, newestFileMs, lostWrites } = losses
  const list = (heading: string, lines: readonly string[]) => {
    if (lines.length === 0) return []
    const more = lines.length > linesMax ? [`and ${lines.length - linesMax} more`] : []
    const shown = [...lines.slice(0, linesMax), ...more].map((line) => `  ${plain(line)}`)
    return [[heading, ...shown].join('\n')]
  }
  const writes = `LOST: the last ${showCount(lostWrites, 'write')}. The affected files are unknown, so redo your most recent deploys and deletions.`
  const findings = [
    ...list('LOST files; deploy them again:', losses.lostFiles),
    ...list('LOST: other data, such as trash, search index or service data:', losses.lostOthers),
    ...list('Reverted to an earlier state:', losses.outdated),
    ...(lostWrites > 0 ? [writes] : []),
    ...CONTROL_STATE_NOTES[losses.control],
    ...list(UNREADABLE_HEADING, losses.unreadable),
  ]
  const newest = intactFiles > 0 ? `, the newest from ${new Date(newestFileMs).toISOString()}` : ''
  const copied = `Copied ${showCount(intactFiles, 'intact file')}${newest}.`
  return [copied, ...(findings.length > 0 ? findings : ['No damage was found.'])].join('\n\n')
}

const UNREADABLE_HEADING =
  'These parts of the data directory are unreadable. This report may not list every loss. Deleted files may return, and revoked tokens may work again:'

const CONTROL_STATE_NOTES: Readonly<Record<Salvage['control'], readonly string[]>> = {
  intact: [],
  diverged: [
    'The data of this node has diverged from the other members. The salvaged copy cannot rejoin them, and runs as a separate cluster. To bring its files into your cluster, first start a temporary node on the salvaged copy. Then import each repository: aether import <repository URL on the temporary node>',
  ],
  earlier: [
    'LOST: recent changes to tokens, grants, repositories and blueprints. Check them: revoked tokens may be valid again. If your token was lost, start the node with --new-admin-token.',
  ],
  lost: [
    'LOST: all tokens, grants, blueprints and secrets. Repository settings are lost too, except those in aether.toml. The node prints a new token when it first starts. Add the lost repositories again to access their files.',
  ],
}

function describeGap({ file, sizeBytes, neighbours }: Salvage['gaps'][number]): string {
  if (sizeBytes === undefined) return `engine/${file} is missing`
  const near = neighbours.length > 0 ? `, next to ${neighbours.map(nameOf).join(' and ')}` : ''
  return `${showBytes(sizeBytes)} of engine/${file}${near}`
}

function nameOf(entry: EntryName): string {
  return fileOfEntry(entry) ?? `record ${entry.space} ${entry.partitionKey} ${entry.sortKey}`
}

function sortedUnique(names: readonly string[]): string[] {
  return [...new Set(names)].sort()
}

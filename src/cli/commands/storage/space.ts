import type { SpaceReport } from '../../../api-types/space.ts'
import {
  consumerName,
  DISK_REMEDY,
  growthNote,
  INDEXING_NOTE,
  isFullSoon,
  KIND_NAMES,
  SIZES_NOTE,
  showForecast,
  showGrowth,
} from '../../../api-types/space-text.ts'
import { showBytes } from '../../../base/quantity.ts'
import { plain } from '../../../client/plain.ts'
import { plainTable } from '../../output/table.ts'

/** Returns paragraphs that describe the disks, their usage, and how the usage was measured. */
export function describeSpace(report: SpaceReport): string[] {
  const { disks, total, isIndexing } = report
  const notes = [growthNote([...disks, total]), SIZES_NOTE, ...(isIndexing ? [INDEXING_NOTE] : [])]
  const paragraphs = [diskLines(report), consumerTable(report), artifactTable(report), notes]
  return paragraphs.filter((lines) => lines.length > 0).map((lines) => lines.join('\n'))
}

function diskLines({ disks, unmeasuredNodes }: SpaceReport): string[] {
  const rows = disks.map((disk) => [
    disk.node,
    showBytes(disk.freeBytes),
    showBytes(disk.totalBytes),
    showGrowth(disk.growth),
    showForecast(disk),
  ])
  const lines =
    rows.length > 0 ? [plainTable(['disk', 'free', 'size', 'growth', 'full'], rows)] : []
  if (unmeasuredNodes.length > 0) {
    lines.push(plain(`No current disk report from ${unmeasuredNodes.join(', ')}.`))
  }
  if (disks.some(isFullSoon)) lines.push(DISK_REMEDY)
  return lines
}

function consumerTable({ consumers, total }: SpaceReport): string[] {
  const rows = consumers.map((consumer) => {
    const { kind, repository, bytes, limitBytes, growth, remedy = '' } = consumer
    const size = showBytes(bytes) + (limitBytes ? ` of ${showBytes(limitBytes)}` : '')
    const type = repository === undefined ? '' : (KIND_NAMES[kind] ?? kind)
    return [consumerName(consumer), type, size, showGrowth(growth), remedy]
  })
  const totalRow = ['total', '', showBytes(total.bytes), showGrowth(total.growth), '']
  return [plainTable(['content', 'type', 'size', 'growth', 'to reduce it'], [...rows, totalRow])]
}

function artifactTable({ largestArtifacts }: SpaceReport): string[] {
  const rows = largestArtifacts.map(({ name, repository, versions, bytes, remedy = '' }) => {
    return [name, repository, `${versions}`, showBytes(bytes), remedy]
  })
  const headings = ['largest artifacts', 'repository', 'versions', 'size', 'to reduce it']
  return rows.length > 0 ? [plainTable(headings, rows)] : []
}

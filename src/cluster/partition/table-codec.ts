/**
 * The text format of the partition table. Nodes are written as indexes into the third line.
 *
 *     format
 *     factor version [node=exclusion ...]
 *     node names, ascending
 *     replicas:primary:epoch[:target[:origin[:learners[:former]]]]      one line per partition
 *
 * Format 1, which older releases can read, is written whenever it can express the table. With 12
 * nodes and three replicas the text is about 15 KB, well below the limit for a control value.
 */
import type { NodeId } from '../../base/ids.ts'
import { err, ok, type Result } from '../../base/result.ts'
import {
  type Exclusion,
  PARTITION_COUNT,
  type PartitionRow,
  type PartitionTable,
  REPLICATION_FACTORS,
} from './table.ts'

/** The reason why a table cannot be decoded. `newer` means that a newer version wrote it. */
export type TableFault = { readonly kind: 'malformed' | 'newer'; readonly reason: string }

const FORMAT = 2

/** Maximum replicas in a row. A move adds a replica before it removes one. */
const ROW_SIZE_MAX = Math.max(...REPLICATION_FACTORS) + 1

export function encodeTable(table: PartitionTable): string {
  const { factor, version, rows, excluded = new Map<NodeId, Exclusion>() } = table
  const namedNodes = new Set(excluded.keys())
  for (const row of rows) {
    for (const id of row.replicas) namedNodes.add(id)
    for (const list of optionalListsOf(row)) for (const id of list) namedNodes.add(id)
  }
  const nodes = [...namedNodes].sort()
  const indexes = new Map(nodes.map((id, index) => [id, index]))
  const encodeList = (ids: readonly NodeId[]) => ids.map((id) => indexes.get(id)).join('.')
  const lines = rows.map((row) => {
    const requiredFields = `${encodeList(row.replicas)}:${indexes.get(row.primary)}:${row.epoch}`
    return [requiredFields, ...optionalListsOf(row).map(encodeList)].join(':')
  })
  const exclusions = nodes
    .filter((id) => excluded.has(id))
    .map((id) => `${indexes.get(id)}=${excluded.get(id)}`)
  const head = [factor, version, ...exclusions].join(' ')
  return [formatOf(table), head, nodes.join(' '), ...lines].join('\n')
}

/** Parses a table. Accepts only the exact text that `encodeTable` produces. */
export function decodeTable(text: string): Result<PartitionTable, TableFault> {
  const [format = '', head = '', names = '', ...lines] = text.split('\n')
  if (/^\d+$/.test(format) && Number(format) > FORMAT) {
    return err({
      kind: 'newer',
      reason: `format ${format}, but this version supports format ${FORMAT}`,
    })
  }
  const words = head.split(' ')
  const [factor = 0, version = 0] = words.map(Number)
  const nodes = names.split(' ') as NodeId[]
  const rows = lines.map((line) => parseRow(line, nodes)).filter((row) => row !== undefined)
  if (rows.length !== PARTITION_COUNT) {
    return err({ kind: 'malformed', reason: `${rows.length} of ${lines.length} rows are valid` })
  }
  const table = { factor, version, rows, excluded: parseExclusions(words.slice(2), nodes) }
  // The parsing above is lenient, so the result is validated by encoding it again.
  const isValid = encodeTable(table) === text && factor >= 1 && version >= 1
  return isValid ? ok(table) : err({ kind: 'malformed', reason: 'unexpected encoding' })
}

function formatOf({ factor, rows, excluded }: PartitionTable): number {
  const needsNewFormat = ({ replicas, learners, former }: PartitionRow) =>
    replicas.length > factor || learners !== undefined || former !== undefined
  const hasExclusions = (excluded?.size ?? 0) > 0
  return hasExclusions || rows.some(needsNewFormat) ? FORMAT : 1
}

/** Returns the lists that follow the epoch, without trailing absent lists. */
function optionalListsOf(row: PartitionRow): readonly (readonly NodeId[])[] {
  const lists = [row.target, row.origin && [row.origin], row.learners, row.former]
  const length = lists.findLastIndex((list) => list !== undefined) + 1
  return lists.slice(0, length).map((list) => list ?? [])
}

function parseExclusions(
  words: readonly string[],
  nodes: readonly NodeId[],
): ReadonlyMap<NodeId, Exclusion> | undefined {
  const excluded = new Map<NodeId, Exclusion>()
  for (const word of words) {
    const [index, exclusion] = word.split('=')
    const id = nodes[Number(index)]
    if (id && (exclusion === 'draining' || exclusion === 'absent')) excluded.set(id, exclusion)
  }
  return excluded.size > 0 ? excluded : undefined
}

/**
 * Parses a row, or returns undefined if it is invalid. An optional list with unknown nodes is
 * dropped, which `decodeTable` detects when it encodes the table again.
 */
function parseRow(line: string, nodes: readonly NodeId[]): PartitionRow | undefined {
  const [replicaList, primaryIndex, epoch, target, origin, learners, former] = line.split(':')
  const parseList = (text = '') => {
    if (text === '') return undefined
    const ids = text.split('.').map((index) => nodes[Number(index)])
    return ids.every((id): id is NodeId => Boolean(id)) ? ids : undefined
  }
  const replicas = parseList(replicaList)
  const primary = parseList(primaryIndex)?.[0]
  if (replicas === undefined || primary === undefined) return undefined
  const row = {
    replicas,
    primary,
    epoch: Number(epoch),
    target: parseList(target),
    origin: parseList(origin)?.[0],
    learners: parseList(learners),
    former: parseList(former),
  }
  return isValidRow(row) ? row : undefined
}

function isValidRow(row: PartitionRow): boolean {
  const { replicas, primary, epoch, target = [], learners = [], former = [] } = row
  const isWithinSize = replicas.length <= ROW_SIZE_MAX && target.length < ROW_SIZE_MAX
  const hasUniqueNodes = areDistinct([...replicas, ...learners, ...former]) && areDistinct(target)
  const isValidEpoch = Number.isSafeInteger(epoch) && epoch >= 1
  return isWithinSize && hasUniqueNodes && replicas.includes(primary) && isValidEpoch
}

function areDistinct(ids: readonly NodeId[]): boolean {
  return new Set(ids).size === ids.length
}

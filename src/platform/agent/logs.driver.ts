import { readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { stripVTControlCharacters } from 'node:util'
import type { NodeId } from '../../base/ids.ts'
import type { LogLine } from '../runner/index.ts'
import { readLog } from '../runner/logs/log-file.disk.ts'
import { logDirectory } from '../runner/paths.disk.ts'
import type { PlatformPeers } from '../state/peers.driver.ts'

export type InstanceLine = LogLine & { readonly instance: string }

export type LogsOptions = {
  /** The data directory. */
  readonly directory: string
  readonly peers: PlatformPeers
  /** The other nodes that are up. */
  readonly others: () => readonly NodeId[]
}

/**
 * What instances have written, wherever they run or ran. `owner` is a blueprint,
 * `<blueprint>.<slice>`, or an instance.
 */
export class InstanceLogs {
  readonly #options: LogsOptions

  constructor(options: LogsOptions) {
    this.#options = options
  }

  /**
   * The last lines of this node's instances, the oldest first, and no more than fit into a message.
   * With `afterMs` only those that came later, and none that another may still come before.
   */
  async here(owner: string, count: number, afterMs?: number): Promise<readonly InstanceLine[]> {
    const { directory } = this.#options
    const untilMs = afterMs === undefined ? Number.POSITIVE_INFINITY : Date.now() - SETTLED_MS
    const known = await readdir(join(directory, 'instances')).catch(() => [])
    let lines: readonly InstanceLine[] = []
    // One after the other: together they may be larger than the memory.
    for (const instance of known.filter((id) => id === owner || id.startsWith(`${owner}.`))) {
      const log = await readLog(logDirectory(directory, instance), count)
      const wanted = log.filter(({ timeMs }) => timeMs > (afterMs ?? 0) && timeMs < untilMs)
      const added = wanted.map((line) => ({ ...line, instance }))
      if (added.length > 0) lines = newest(inOrder([...lines, ...added]), count)
    }
    return lines
  }

  /** The last lines of all nodes' instances. A node that does not answer is left out. */
  async last(owner: string, count: number): Promise<readonly InstanceLine[]> {
    return (await this.gather(owner, count)).lines
  }

  /** As `last`, with the nodes that are up and have not answered. */
  async gather(owner: string, count: number, sinceMs?: number) {
    const sources = this.#sources()
    const answers = await Promise.all(sources.map(({ read }) => read(owner, count)))
    return {
      lines: newestSince(inOrder(answers.flatMap((it) => it ?? [])), count, sinceMs),
      silent: sources.flatMap(({ node }, at) => (node && answers[at] === undefined ? node : [])),
    }
  }

  /**
   * The last lines of an instance before it ended for this reason, short enough to be kept with its
   * blueprint. It may have been started again since; that start says nothing about the reason.
   */
  async excerpt(instance: string, count: number, reason?: string): Promise<readonly string[]> {
    const lines = await this.last(instance, count + LINES_SINCE_MAX)
    const end = lines.findLastIndex(({ stream, text }) => stream === 'aether' && text === reason)
    return lines
      .slice(0, end < 0 ? lines.length : end + 1)
      .slice(-count)
      .map(({ text }) => {
        return stripVTControlCharacters(text)
          .replace(/\p{Cc}+/gu, ' ')
          .slice(0, EXCERPT_UNITS)
      })
  }

  /** The last lines, and all that follow until `signal` aborts. */
  async *follow(
    owner: string,
    count: number,
    signal: AbortSignal,
    sinceMs?: number,
  ): AsyncGenerator<InstanceLine> {
    /** When the last line of each node came that was given out. */
    const seenMs = new Map<NodeId | undefined, number>()
    while (!signal.aborted) {
      const found = this.#sources().map(async ({ node, read }) => {
        const afterMs = seenMs.get(node)
        // One at least, to know what comes later.
        const limit = afterMs === undefined ? Math.max(count, 1) : AT_ONCE_MAX
        const lines = await read(owner, limit, afterMs ?? 0)
        if (lines === undefined) return []
        seenMs.set(node, lines.at(-1)?.timeMs ?? afterMs ?? 0)
        return afterMs === undefined ? newest(lines, count) : lines
      })
      const isFirst = seenMs.size === 0
      const lines = inOrder((await Promise.all(found)).flat())
      yield* isFirst
        ? newestSince(lines, count, sinceMs)
        : lines.filter(({ timeMs }) => timeMs >= (sinceMs ?? 0))
      await sleep(POLL_MS, undefined, { signal }).catch(() => undefined)
    }
  }

  #sources(): readonly Source[] {
    const { peers, others } = this.#options
    const elsewhere = others().map((node): Source => {
      const read: Source['read'] = async (owner, lines, afterMs) => {
        const request = { kind: 'log', owner, lines, afterMs } as const
        const answer = await peers.ask<readonly InstanceLine[]>(node, request)
        return answer.ok ? answer.value : undefined
      }
      return { node, read }
    })
    return [{ node: undefined, read: (...asked) => this.here(...asked) }, ...elsewhere]
  }
}

type Source = {
  /** Undefined for this one. */
  readonly node: NodeId | undefined
  /** As `here`; undefined when the node does not answer. */
  readonly read: (
    owner: string,
    count: number,
    afterMs?: number,
  ) => Promise<readonly InstanceLine[] | undefined>
}

function inOrder(lines: readonly InstanceLine[]): readonly InstanceLine[] {
  return [...lines].sort((a, b) => a.timeMs - b.timeMs)
}

/** The last `count` lines, or fewer when these are too long. */
function newest(lines: readonly InstanceLine[], count: number): readonly InstanceLine[] {
  let first = lines.length
  for (let units = 0; first > 0 && lines.length - first < count; first--) {
    units += (lines[first - 1]?.text.length ?? 0) + LINE_UNITS
    if (units > ANSWER_UNITS_MAX) break
  }
  return lines.slice(first)
}

/** Selects the newest lines since a time, after a notice if they fill a whole response. */
function newestSince(
  lines: readonly InstanceLine[],
  count: number,
  sinceMs: number | undefined,
): readonly InstanceLine[] {
  const kept = newest(lines, count)
  const [first] = kept
  if (sinceMs === undefined || first === undefined) return kept
  if (first.timeMs < sinceMs) return kept.filter(({ timeMs }) => timeMs >= sinceMs)
  const units = kept.reduce((sum, { text }) => sum + text.length + LINE_UNITS, 0)
  if (kept.length < count && units < FULL_UNITS) return kept
  const text = `only the newest ${kept.length} lines are shown; earlier lines may be missing`
  return [{ ...first, stream: 'aether', text }, ...kept]
}

/** A message between nodes has 9 MB at most, and a character of a JSON text six bytes. */
const ANSWER_UNITS_MAX = 1_400_000
/** A response of this size may have had no room for one more long line. */
const FULL_UNITS = 0.9 * ANSWER_UNITS_MAX
/** A line without its text. */
const LINE_UNITS = 150

/** More than a program writes before it has started or failed again. */
const LINES_SINCE_MAX = 500

/** Twenty of these are kept in a record. */
const EXCERPT_UNITS = 300

/** People read no faster; a burst is cut to its newest lines. */
const AT_ONCE_MAX = 2_000
const POLL_MS = 400

/** A runner takes less to write down a line. */
const SETTLED_MS = 100

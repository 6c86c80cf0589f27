import { readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { stripVTControlCharacters } from 'node:util'
import type { NodeId } from '../../base/ids.ts'
import type { LogLine } from '../runner/index.ts'
import { readLog } from '../runner/logs/log-file.disk.ts'
import { logDirectory, taskDirectory } from '../runner/paths.disk.ts'
import type { PlatformPeers } from '../state/peers.driver.ts'
import { selectFailureLines } from './log-excerpt.ts'
import { isApplicationId } from './workloads.ts'

export type InstanceLine = LogLine & { readonly instance: string }

export type LogsOptions = {
  /** The node's data directory. */
  readonly directory: string
  readonly peers: PlatformPeers
  /** Returns the other nodes that are up. */
  readonly others: () => readonly NodeId[]
  /** Returns the other members, which are not asked. */
  readonly absent: () => readonly NodeId[]
  /** Returns when a blueprint took over its name. Earlier lines belong to a deleted blueprint. */
  readonly startMsOf: (blueprint: string) => number
  readonly omitsServices?: boolean
}

/**
 * Reads the logs of current and past instances from all nodes. The `owner` parameter of each method
 * is a blueprint, `<blueprint>.<slice>`, or an instance id.
 */
export class InstanceLogs {
  readonly #options: LogsOptions

  constructor(options: LogsOptions) {
    this.#options = options
  }

  /** Returns a reader of only applications' logs. A service and a blueprint can share a name. */
  withoutServices(): InstanceLogs {
    return new InstanceLogs({ ...this.#options, omitsServices: true })
  }

  /**
   * Returns the last lines of this node's instances, oldest first, limited to what fits in one
   * message. With `afterMs`, returns only later lines, and holds back lines so recent that an
   * earlier line could still be written.
   */
  async readLocal(
    owner: string,
    count: number,
    afterMs?: number,
  ): Promise<readonly InstanceLine[]> {
    const { directory, startMsOf } = this.#options
    const untilMs = afterMs === undefined ? Number.POSITIVE_INFINITY : Date.now() - WRITE_DELAY_MS
    const logsByRunner = await Promise.all([directory, taskDirectory(directory)].map(listLogs))
    const logs = logsByRunner
      .flat()
      .filter((log) => this.#isVisible(log))
      .filter(({ instance: id }) => id === owner || id.startsWith(`${owner}.`))
    // The last `count` lines may all be held back.
    const readCount = afterMs === undefined ? count : Math.max(count, LINES_PER_POLL_MAX)
    let lines: readonly InstanceLine[] = []
    // Read the logs sequentially: together they may not fit in memory.
    for (const { instance, path } of logs) {
      const log = await readLog(path, readCount)
      const [blueprint = ''] = instance.split('.')
      const fromMs = Math.max(afterMs ?? 0, isApplicationId(instance) ? startMsOf(blueprint) : 0)
      const inRange = log.filter(({ timeMs }) => timeMs > fromMs && timeMs < untilMs)
      const added = inRange.map((line) => ({ ...line, instance }))
      if (added.length > 0) lines = newest(sortByTime([...lines, ...added]), count)
    }
    return lines
  }

  /** Returns the last lines from all nodes. Skips nodes that do not respond. */
  async last(owner: string, count: number): Promise<readonly InstanceLine[]> {
    return (await this.gather(owner, count)).lines
  }

  /** Returns the last lines from all nodes, and a notice for each node that did not respond. */
  async gather(owner: string, count: number, sinceMs?: number) {
    const sources = this.#sources()
    const responses = await Promise.all(sources.map(({ read }) => read(owner, count)))
    const lines = sortByTime(responses.flatMap((response) => response ?? []))
    const silentSources = sources.filter((_, index) => responses[index] === undefined)
    const silent = [...this.#options.absent(), ...silentSources.flatMap(({ node }) => node ?? [])]
    return {
      lines: newestSince(lines, count, sinceMs),
      notices: silent.map((node) => silenceNotice(owner, node)),
    }
  }

  /**
   * Returns the exceptions and last lines that an instance logged before it exited with `reason`,
   * truncated to fit in the blueprint's record. Lines from a later restart are left out, since they
   * do not explain the exit.
   */
  async excerpt(instance: string, count: number, reason?: string): Promise<readonly string[]> {
    const lines = await this.last(instance, LINES_BEFORE_EXIT_MAX + LINES_AFTER_EXIT_MAX)
    const exitIndex = lines.findLastIndex(
      ({ stream, text }) => stream === 'aether' && text === reason,
    )
    const untilExit = exitIndex < 0 ? lines : lines.slice(0, exitIndex + 1)
    const uncolored = untilExit.map((line) => ({
      ...line,
      text: stripVTControlCharacters(line.text),
    }))
    return selectFailureLines(uncolored, count).map(({ text }) =>
      text.replace(/\p{Cc}+/gu, ' ').slice(0, EXCERPT_LINE_CHARS_MAX),
    )
  }

  /** Yields the last lines, then new lines and notices of silent nodes, until `signal` aborts. */
  async *follow(
    owner: string,
    count: number,
    signal: AbortSignal,
    sinceMs?: number,
  ): AsyncGenerator<InstanceLine> {
    /** Timestamp of the last line read from each node. */
    const cursorsMs = new Map<NodeId | undefined, number>()
    let reported = new Set<NodeId>()
    while (!signal.aborted) {
      const silent = new Set(this.#options.absent())
      const isFirst = cursorsMs.size === 0
      const reads = this.#sources().map(async ({ node, read }) => {
        const afterMs = cursorsMs.get(node)
        // Request at least one line, whose timestamp is the cursor for the next poll.
        const limit = afterMs === undefined ? Math.max(count, 1) : LINES_PER_POLL_MAX
        const lines = await read(owner, limit, afterMs ?? 0)
        if (lines === undefined && node !== undefined) silent.add(node)
        if (lines === undefined) return []
        const previousCursorMs = afterMs ?? 0
        cursorsMs.set(node, lines.at(-1)?.timeMs ?? previousCursorMs)
        return afterMs === undefined ? newest(lines, count) : lines
      })
      const lines = sortByTime((await Promise.all(reads)).flat())
      yield* isFirst
        ? newestSince(lines, count, sinceMs)
        : lines.filter(({ timeMs }) => timeMs >= (sinceMs ?? 0))
      for (const node of silent) if (!reported.has(node)) yield silenceNotice(owner, node)
      reported = silent
      await sleep(POLL_MS, undefined, { signal }).catch(() => undefined)
    }
  }

  #isVisible({ instance }: { readonly instance: string }): boolean {
    return !this.#options.omitsServices || isApplicationId(instance)
  }

  #sources(): readonly Source[] {
    const { peers, others, omitsServices } = this.#options
    const remoteSources = others().map((node): Source => {
      const read: Source['read'] = async (owner, lines, afterMs) => {
        const request = { kind: 'log', owner, lines, afterMs, omitsServices } as const
        const response = await peers.ask<readonly InstanceLine[]>(node, request)
        return response.ok ? response.value : undefined
      }
      return { node, read }
    })
    return [{ node: undefined, read: (...args) => this.readLocal(...args) }, ...remoteSources]
  }
}

type Source = {
  /** Undefined for the local node. */
  readonly node: NodeId | undefined
  /**
   * Reads the node's lines like `readLocal`. Resolves with undefined if the node does not respond.
   */
  readonly read: (
    owner: string,
    count: number,
    afterMs?: number,
  ) => Promise<readonly InstanceLine[] | undefined>
}

/** Any node may have output of `owner`, since instances leave their logs behind when they move. */
function silenceNotice(owner: string, node: NodeId): InstanceLine {
  const text = `No response from ${node}, so any output on that node is missing`
  return { instance: owner, timeMs: Date.now(), stream: 'aether', text }
}

/** Lists the logs that the runner of `directory` has written. */
async function listLogs(directory: string) {
  const ids = await readdir(join(directory, 'instances')).catch(() => [])
  return ids.map((instance) => ({ instance, path: logDirectory(directory, instance) }))
}

function sortByTime(lines: readonly InstanceLine[]): readonly InstanceLine[] {
  return [...lines].sort((a, b) => a.timeMs - b.timeMs)
}

/** Returns the last `count` lines, or fewer if they would not fit in one response. */
function newest(lines: readonly InstanceLine[], count: number): readonly InstanceLine[] {
  const kept: InstanceLine[] = []
  let chars = 0
  for (const line of lines.toReversed()) {
    chars += line.text.length + LINE_OVERHEAD_CHARS
    if (kept.length >= count || chars > RESPONSE_CHARS_MAX) break
    kept.push(line)
  }
  return kept.reverse()
}

/**
 * Returns the newest lines since `sinceMs`. Prepends a notice if earlier lines may have been cut
 * off.
 */
function newestSince(
  lines: readonly InstanceLine[],
  count: number,
  sinceMs: number | undefined,
): readonly InstanceLine[] {
  const kept = newest(lines, count)
  const [first] = kept
  if (sinceMs === undefined || first === undefined) return kept
  if (first.timeMs < sinceMs) return kept.filter(({ timeMs }) => timeMs >= sinceMs)
  const chars = kept.reduce((sum, { text }) => sum + text.length + LINE_OVERHEAD_CHARS, 0)
  if (kept.length < count && chars < FULL_RESPONSE_CHARS) return kept
  const text = `only the newest ${kept.length} lines are shown; earlier lines may be missing`
  return [{ ...first, stream: 'aether', text }, ...kept]
}

/**
 * Maximum response size in UTF-16 code units. A message between nodes is limited to 9 MB, and a
 * code unit takes up to six bytes in JSON.
 */
const RESPONSE_CHARS_MAX = 1_400_000
/** Size from which a response counts as full, since another long line might not have fit. */
const FULL_RESPONSE_CHARS = 0.9 * RESPONSE_CHARS_MAX
/** Size of a line's metadata, excluding its text. */
const LINE_OVERHEAD_CHARS = 150

/**
 * Extra lines to read, so that the exit message is still found after the restarted program has
 * logged more.
 */
const LINES_AFTER_EXIT_MAX = 500

/** Lines to search for an exception. Spring's stack traces can have several hundred. */
const LINES_BEFORE_EXIT_MAX = 1_000

/** Maximum length of an excerpt line. A record stores twenty such lines. */
const EXCERPT_LINE_CHARS_MAX = 300

/** Maximum lines per node and poll when following. A larger burst is cut to its newest lines. */
const LINES_PER_POLL_MAX = 2_000
const POLL_MS = 400

/** Longest time that a runner is assumed to take to write a line to the log. */
const WRITE_DELAY_MS = 100

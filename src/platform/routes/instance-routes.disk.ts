import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { writeDurably } from '../../base/durable-file.disk.ts'
import { parseJsonObject } from '../../base/json.ts'
import { Mutex } from '../../base/mutex.ts'
import type { RegisteredRoute } from '../blueprint/index.ts'
import type { InstanceReport } from '../state/report.ts'

type Process = Pick<InstanceReport, 'id' | 'startedMs'>

/** A registration. `routes` is undefined if they are unknown. */
type Entry = {
  readonly startedMs: number
  readonly atMs: number
  readonly routes: readonly RegisteredRoute[] | undefined
}

/**
 * The routes that each instance on this node has registered since its process started. They are
 * kept in a file, since instances survive the node.
 */
export class InstanceRoutes {
  readonly #file: string
  readonly #mutex = new Mutex()
  #entries = new Map<string, Entry>()
  /** Processes that started earlier may have registered routes with a release that kept no file. */
  #sinceMs = Date.now()
  #isSaved = false

  /** `root` is the node's data directory. */
  constructor(root: string) {
    this.#file = join(root, 'instances', 'routes.json')
  }

  get isSaved(): boolean {
    return this.#isSaved
  }

  async load(): Promise<void> {
    const text = await readFile(this.#file, 'utf8').catch(() => '')
    const { sinceMs, entries } = parseJsonObject(text) ?? {}
    if (typeof sinceMs !== 'number' || !Array.isArray(entries)) return
    this.#sinceMs = sinceMs
    this.#entries = new Map(entries)
    this.#isSaved = true
  }

  /** Returns the routes of an instance's current process, or undefined if they are unknown. */
  of({ id, startedMs }: Process): readonly RegisteredRoute[] | undefined {
    const entry = this.#entries.get(id)
    // A registration can arrive before the runner's report of the process that sent it.
    if (entry && (entry.startedMs === startedMs || entry.atMs >= startedMs)) return entry.routes
    const isSurvivor = startedMs > 0 && startedMs < this.#sinceMs
    return isSurvivor ? undefined : NO_ROUTES
  }

  set({ id, startedMs }: Process, routes: readonly RegisteredRoute[] | undefined): void {
    this.#entries.set(id, { startedMs, atMs: Date.now(), routes })
  }

  /**
   * Forgets all instances but those that `running` returns, and writes the file. Ignores errors,
   * since instances also register their routes again after a restart of the node.
   */
  save(running: () => readonly Process[]): Promise<void> {
    this.#isSaved = true
    return this.#mutex.run(async () => {
      const ids = new Set(running().map(({ id }) => id))
      this.#entries = new Map([...this.#entries].filter(([id]) => ids.has(id)))
      const text = JSON.stringify({ sinceMs: this.#sinceMs, entries: [...this.#entries] })
      await writeDurably(this.#file, text).catch(() => {})
    })
  }
}

const NO_ROUTES: readonly RegisteredRoute[] = []

import { once } from 'node:events'
import type { Writable } from 'node:stream'
import { setTimeout as sleep } from 'node:timers/promises'
import { getTask, type Task, type TaskOutput } from '../../../api-types/tasks.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { shellWord } from '../../../base/shell-word.ts'
import { callApi } from '../../../client/api.ts'
import { type Failure, isUnavailable } from '../../../client/failure.ts'
import { plain } from '../../../client/plain.ts'
import type { Server } from '../../../client/server.ts'

type Line = NonNullable<TaskOutput['output']>['lines'][number]

type Streams = { readonly stdout: Writable; readonly stderr: Writable }

const POLL_INTERVAL_MS = 200

/** How long to keep polling an unavailable server. This is normally enough for a node restart. */
const UNAVAILABLE_MS_MAX = 30_000

/** Attempts to fetch the rest of a finished task's output from a node that is not responding. */
const OUTPUT_ATTEMPTS_MAX = 3

/** Prints a task's progress and each line of its output once. Without streams, it only waits. */
export class TaskPrinter {
  readonly #id: string
  readonly #server: Server
  readonly #streams: Streams | undefined
  #position = {}
  #printedReason: string | undefined
  #failedAttempts = 0
  #hasMissedOutput = false

  constructor(id: string, server: Server, streams: Streams | undefined) {
    this.#id = id
    this.#server = server
    this.#streams = streams
  }

  /** Prints output until the task has finished, and returns the finished task. */
  async untilFinished(): Promise<Result<Task, Failure>> {
    let unavailableSinceMs: number | undefined
    for (;;) {
      const printed = await this.printNew()
      if (printed.ok) {
        if (printed.value !== undefined) return ok(printed.value)
        unavailableSinceMs = undefined
      } else {
        if (!isUnavailable(printed.error)) return printed
        unavailableSinceMs ??= performance.now()
        if (performance.now() - unavailableSinceMs >= UNAVAILABLE_MS_MAX) {
          const next = `The task may still be running. To see its output and result: aether task logs ${shellWord(this.#id)}`
          return err({ ...printed.error, next })
        }
      }
      await sleep(POLL_INTERVAL_MS)
    }
  }

  /**
   * Prints the output since the last call. Returns the task once it has finished and all its output
   * is printed.
   */
  async printNew(): Promise<Result<Task | undefined, Failure>> {
    for (;;) {
      const request = { params: paramsOf(this.#id), query: this.#position }
      const page = await callApi(this.#server, getTask, request)
      if (!page.ok) return page
      const { task, output } = page.value
      const isFinished = task.state !== 'pending' && task.state !== 'running'
      if (!isFinished) this.#printReason(task)
      await this.#printLines(output?.lines ?? [])
      this.#position = output?.next ?? this.#position
      if (output?.hasMore) continue
      if (!isFinished) return ok(undefined)
      if (output === undefined) {
        this.#failedAttempts += 1
        if (this.#failedAttempts < OUTPUT_ATTEMPTS_MAX) return ok(undefined)
        const text = `output may be missing, because ${task.node} is not responding`
        await this.#printLines([{ stream: 'aether', text }])
      }
      this.#printReason(task)
      return ok(this.#hasMissedOutput ? { ...task, isOutputIncomplete: true } : task)
    }
  }

  #printReason({ id, reason }: Task): void {
    if (reason !== this.#printedReason) this.#streams?.stderr.write(`${plain(`${id} ${reason}`)}\n`)
    this.#printedReason = reason
  }

  async #printLines(lines: readonly Omit<Line, 'timeMs'>[]): Promise<void> {
    if (this.#streams === undefined) return
    for (const { stream, text } of lines) {
      if (stream === 'aether') this.#hasMissedOutput = true
      const target = stream === 'stdout' ? this.#streams.stdout : this.#streams.stderr
      target.write(`${stream === 'aether' ? 'aether: ' : ''}${plain(text)}\n`)
      // Ignore a closed pipe, because the command must still wait for the task's exit code.
      if (target.writableNeedDrain) await once(target, 'drain').catch(() => {})
    }
  }
}

/** Returns the path parameters of a task, whose id begins with the name of its blueprint. */
export function paramsOf(id: string) {
  return { name: id.split('.', 1)[0] ?? id, id }
}

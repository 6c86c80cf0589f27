import type { NodeId } from '../../base/ids.ts'
import {
  RunnerConnection,
  type RunnerConnectionOptions,
} from '../agent/runner-connection.driver.ts'
import { type LogPage, type LogPosition, readLogPage } from '../runner/logs/log-page.disk.ts'
import { logDirectory, taskDirectory } from '../runner/paths.disk.ts'
import type { PlatformPeers } from '../state/peers.driver.ts'
import { TaskAgent, type TaskAgentOptions } from './task-agent.driver.ts'
import { Tasks, type TasksOptions } from './tasks.driver.ts'

export type TaskPartsOptions = Omit<TaskAgentOptions, 'run'> &
  Omit<TasksOptions, 'readLog'> &
  Omit<RunnerConnectionOptions, 'onState'> & { readonly peers: PlatformPeers }

/**
 * Wires a node's components for tasks. Tasks have their own runner, which exists only while a task
 * runs. It is thus always of the installed release, whereas the instances' runner survives
 * upgrades.
 */
export class TaskParts {
  readonly tasks: Tasks
  readonly connection: RunnerConnection
  readonly #options: TaskPartsOptions
  readonly #agent: TaskAgent

  constructor(options: TaskPartsOptions) {
    const { directory, lease, report, control, state, statusReports, isActive, newRequestId } =
      options
    this.#options = options
    this.connection = new RunnerConnection({
      directory: taskDirectory(directory),
      lease,
      report,
      onState: (statuses) => this.#agent.noteStatuses(statuses),
    })
    this.#agent = new TaskAgent({
      self: options.self,
      isAlone: options.isAlone,
      members: options.members,
      jobs: options.jobs,
      prepare: options.prepare,
      control,
      state,
      statusReports,
      isActive,
      newRequestId,
      run: (specs) => void this.connection.run(specs),
    })
    this.tasks = new Tasks({
      control,
      state,
      statusReports,
      isActive,
      newRequestId,
      audit: options.audit,
      unknown: options.unknown,
      readLog: (node, id, from) => this.#readLog(node, id, from),
    })
  }

  /** Takes over the tasks that have survived a restart of the node. */
  async open(): Promise<void> {
    await this.connection.resume()
    this.#agent.open()
  }

  readLocalLog(id: string, from: LogPosition): Promise<LogPage> {
    return readLogPage(logDirectory(taskDirectory(this.#options.directory), id), from)
  }

  /** Stops this node's tasks, each within its `stop_timeout`. Their results become unknown. */
  async stopAll(): Promise<void> {
    await this.#agent.close()
    await this.connection.stopAllExcept([])
  }

  async close(stopsTasks: boolean): Promise<void> {
    await this.#agent.close()
    await this.connection.close(stopsTasks)
  }

  async #readLog(node: NodeId, id: string, from: LogPosition): Promise<LogPage | undefined> {
    const { self, peers } = this.#options
    if (node === self) return this.readLocalLog(id, from)
    const page = await peers.ask<LogPage>(node, { kind: 'task-log', id, from })
    return page.ok ? page.value : undefined
  }
}

import { listTasks, runTask, stopTask, type Task } from '../../../api-types/tasks.ts'
import { err, ok } from '../../../base/result.ts'
import { shellWord } from '../../../base/shell-word.ts'
import { formatUtcMinute } from '../../../base/timestamp.ts'
import { callApi } from '../../../client/api.ts'
import { plain } from '../../../client/plain.ts'
import { parseEnvFlag } from '../../input/env-flag.ts'
import { plainTable } from '../../output/table.ts'
import type { CommandOutcome, Session } from '../../session/session.ts'
import { paramsOf, TaskPrinter } from './task-output.ts'

/** Exit code for a task that has none of its own. Docker and `timeout` use it in the same way. */
const NO_EXIT_CODE = 125

const INCOMPLETE_OUTPUT = `error: the task has run, but some output is missing, or a line over 64 KB was split
  A task's output is a log. Let the program write exports to a bucket or a database.
`

type RunOptions = {
  readonly slice: string | undefined
  readonly args: readonly string[]
  readonly env: readonly string[] | undefined
}

/** Implements `aether task run`. Starts a task, and prints its output until it finishes. */
export async function runOnce(
  name: string,
  { slice, args, env }: RunOptions,
  session: Session,
): CommandOutcome {
  const variables = env && parseEnvFlag(env)
  if (variables?.ok === false) return variables
  const body = { slice, args, env: variables?.value }
  const task = await callApi(session.server, runTask, { params: { name }, body })
  if (!task.ok) {
    if (task.error.kind !== 'no-connection') return task
    const next = `If the request reached the server, the task may still start. Before you run it again, check: aether task list ${shellWord(name)}`
    return err({ ...task.error, next })
  }
  const { id } = task.value
  const { stderr } = session.environment
  if (stderr.isTTY) {
    stderr.write(`Ctrl-C leaves the task running. To stop it: aether task stop ${shellWord(id)}\n`)
  }
  return attach(id, session)
}

/** Implements `aether task logs`. With `--json`, the task's output goes to stderr. */
export async function attach(id: string, session: Session): CommandOutcome {
  const { stdout, stderr } = session.environment
  const streams = { stdout: session.json ? stderr : stdout, stderr }
  const task = await new TaskPrinter(id, session.server, streams).untilFinished()
  if (!task.ok) return task
  const { state, exitCode = NO_EXIT_CODE } = task.value
  if (state === 'unknown') {
    stderr.write('  It will not be started again. Check what it has done before you repeat it.\n')
  }
  if (!task.value.isOutputIncomplete) return ok({ data: task.value, text: '', exitCode })
  stderr.write(INCOMPLETE_OUTPUT)
  return ok({ data: task.value, text: '', exitCode: exitCode || NO_EXIT_CODE })
}

/** Implements `aether task list`. */
export async function list(name: string, { server }: Session): CommandOutcome {
  const listed = await callApi(server, listTasks, { params: { name } })
  if (!listed.ok) return listed
  const rows = listed.value.tasks.map((task) => [
    task.id,
    formatUtcMinute(task.createdMs),
    task.by,
    task.exitCode ? `${task.state} (${task.exitCode})` : task.state,
    commandOf(task),
  ])
  const table = plainTable(['task', 'created (UTC)', 'by', 'state', 'command'], rows)
  return ok({ data: listed.value, text: rows.length > 0 ? table : `${name} has no recent tasks.` })
}

/** Implements `aether task stop`, which waits until the task has finished. */
export async function stop(id: string, session: Session): CommandOutcome {
  const requested = await callApi(session.server, stopTask, { params: paramsOf(id) })
  if (!requested.ok) return requested
  const task = await new TaskPrinter(id, session.server, undefined).untilFinished()
  return task.ok ? ok({ data: task.value, text: plain(`${id} ${task.value.reason}.`) }) : task
}

function commandOf({ artifact, args, isBeforeRollout }: Task): string {
  const command = [artifact, ...args.map((arg) => shellWord(arg))].join(' ')
  return isBeforeRollout ? `${command} (before a rollout)` : command
}

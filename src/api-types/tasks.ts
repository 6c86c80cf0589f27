import * as z from 'zod/mini'
import { endpoint, type Infer } from './endpoint.ts'

/** A single run of a slice's jar with custom arguments. */
export const Task = z.object({
  id: z.string(),
  blueprint: z.string(),
  slice: z.string(),
  artifact: z.string(),
  /** Empty for a caller who may only view the blueprint. */
  args: z.array(z.string()),
  node: z.string(),
  /** Whether the task comes from the blueprint's `[before_rollout]`. */
  isBeforeRollout: z.boolean(),
  by: z.string(),
  createdMs: z.number(),
  /** `unknown`: the task was interrupted, and may have done all, some or none of its work. */
  state: z.enum(['pending', 'running', 'succeeded', 'failed', 'unknown']),
  /** Set if the program has exited by itself. */
  exitCode: z.optional(z.number()),
  /** Set if the log has dropped some output, or has split a long line of stdout. */
  isOutputIncomplete: z.optional(z.boolean()),
  /** What the task is doing or how it ended, such as "exited with code 0". */
  reason: z.string(),
})
export type Task = Infer<typeof Task>

export const TaskOutput = z.object({
  task: Task,
  /** Absent if the task's node is not responding. */
  output: z.optional(
    z.object({
      lines: z.array(
        z.object({
          timeMs: z.number(),
          /** A line of the stream `aether` reports missing output. */
          stream: z.enum(['stdout', 'stderr', 'aether']),
          text: z.string(),
        }),
      ),
      /** The query for the following lines. */
      next: z.object({ file: z.number(), offset: z.number() }),
      hasMore: z.boolean(),
    }),
  ),
})
export type TaskOutput = Infer<typeof TaskOutput>

/** The `file` or `offset` of a position in a task's output. */
const Position = z.optional(z.coerce.number().check(z.multipleOf(1), z.gte(0), z.lte(2 ** 31)))

const Text = z.string().check(z.refine((text) => !text.includes('\0')))

export const runTask = endpoint({
  method: 'POST',
  path: '/blueprints/{name}/tasks',
  summary: "Run a slice's jar once with other arguments",
  right: 'administer',
  audit: { action: 'run-task' },
  body: z.strictObject({
    slice: z.optional(z.string()),
    args: z.array(Text),
    /** Variables in addition to the slice's. The value `secret:<name>` refers to a secret. */
    env: z.optional(z.record(z.string().check(z.regex(/^[A-Za-z_]\w*$/)), Text)),
  }),
  usage:
    'The request body must specify "args", a list of strings without NUL characters, and "slice" unless the blueprint has only one slice. The names in "env" may contain only letters, digits and _.',
  status: 202,
  response: Task,
})

export const listTasks = endpoint({
  method: 'GET',
  path: '/blueprints/{name}/tasks',
  summary: 'List the running and recent tasks of a blueprint',
  right: 'view',
  response: z.object({ tasks: z.array(Task) }),
})

export const getTask = endpoint({
  method: 'GET',
  path: '/blueprints/{name}/tasks/{id}',
  summary:
    "Get a task's state and a page of its output; output.next is the query for the next page",
  right: 'view',
  query: z.object({ file: Position, offset: Position }),
  response: TaskOutput,
})

export const stopTask = endpoint({
  method: 'POST',
  path: '/blueprints/{name}/tasks/{id}/stop',
  summary: 'Stop a task; a release token can stop only the task of a rollout',
  right: 'release',
  audit: { action: 'stop-task' },
  status: 202,
  response: Task,
})

import { type Mutant, mutant } from './mutant.ts'

const AGENT = 'src/platform/tasks/task-agent.driver.ts'
const RULES = 'src/platform/tasks/task-rules.ts'

/** Bugs by which a task runs twice, or a revision starts without its migration. */
export const TASK_MUTANTS: readonly Mutant[] = [
  mutant(
    'start a task that an earlier process has claimed',
    AGENT,
    'mayStart: launch?.ok === true',
    'mayStart: launch?.ok !== false',
  ),
  mutant(
    'roll out a revision whose task has an unknown result',
    'src/platform/tasks/rollout-gate.ts',
    "task?.state === 'succeeded' ?",
    "task?.state === 'succeeded' || task?.state === 'unknown' ?",
  ),
  mutant(
    'restore an unfinished task as a new task',
    'src/platform/tasks/task-backup.ts',
    "...unknownResult('it had not finished when the backup was taken'),",
    "state: unknownResult('') && 'pending',",
  ),
  mutant(
    'give up a task before its lease has expired',
    RULES,
    'NODE_LOST_MS = LEASE_MS + 5_000',
    'NODE_LOST_MS = LEASE_MS / 10',
  ),
  mutant(
    'start a migration beside an earlier one',
    RULES,
    "other.state === 'running'",
    "other.state === 'unknown'",
  ),
]

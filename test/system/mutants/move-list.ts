import { type Mutant, mutant } from './mutant.ts'

const STEP = 'src/cluster/rebalance/move-step.ts'
const REPORTER = 'src/cluster/rebalance/move-reporter.ts'
const REPORTS = 'src/cluster/rebalance/move-reports.ts'
const PLANNER = 'src/cluster/rebalance/planner.ts'
const REBALANCER = 'src/cluster/rebalance/rebalancer.ts'
const TABLE = 'src/cluster/partition/table.ts'
const QUORUM = 'src/cluster/map/quorum.ts'
const REPLICA = 'src/cluster/map/replica/replica.ts'
const REMOVAL = 'src/cluster/map/replica/removal.ts'

/** Bugs in how partitions move. */
export const MOVE_MUTANTS: readonly Mutant[] = [
  mutant('seal half of an even row', QUORUM, 'seal: majority }', 'seal: count - majority + 1 }'),
  mutant('read from half of an even row', QUORUM, 'read: majority,', 'read: count - majority + 1,'),
  mutant(
    'count a learner in the write quorum',
    REPLICA,
    'placement.replicas.filter((replica) => replica !== self)',
    '[...placement.replicas, ...(placement.learners ?? [])].filter((replica) => replica !== self)',
  ),
  mutant(
    'be ready with the writes of an earlier epoch',
    REPLICA,
    '!isFetching && log.durable.epoch === this.#epoch()',
    '!isFetching && log.durable.epoch > 0',
  ),
  mutant(
    'be ready without the chunks',
    REPORTER,
    'isComplete && this.#data.hasRecords(partition)',
    '(isComplete || bytes > 0) && this.#data.hasRecords(partition)',
  ),
  mutant(
    'believe a report for an earlier table',
    REPORTS,
    'report?.tableVersion === tableVersion && contains(report.ready',
    'report !== undefined && report.tableVersion <= tableVersion && contains(report.ready',
  ),
  mutant(
    'add a replica before the row has begun its epoch',
    STEP,
    'return isSettled && !shouldWait ?',
    'return !shouldWait ?',
  ),
  mutant('add a learner that is not ready', STEP, 'learners.find(isReady)', 'learners.at(0)'),
  mutant(
    'add all learners in one step',
    STEP,
    'replicas: [...row.replicas, learner],\n    learners: unlessEmpty((row.learners ?? []).filter((id) => id !== learner)),',
    'replicas: [...row.replicas, ...(row.learners ?? [learner])],\n    learners: undefined,',
  ),
  mutant(
    'remove all surplus replicas in one step',
    STEP,
    'row.replicas.filter((id) => id !== removed)',
    'row.replicas.filter((id) => !surplus.includes(id))',
  ),
  mutant(
    'remove a good copy while another replica lacks data',
    STEP,
    'down === undefined ? replicas.length : majority(replicas.length)',
    'majority(replicas.length)',
  ),
  mutant(
    'end a move before the last row is complete',
    STEP,
    'isSettled && replicas.every((id) => isReady(id) || facts.isGone(id))',
    'isSettled',
  ),
  mutant(
    'delete a copy as soon as it is no replica',
    TABLE,
    ' || row.former?.includes(node) === true',
    '',
  ),
  mutant(
    'delete a copy by an older table',
    REMOVAL,
    'epoch >= Math.max(promise.epoch, ...writtenEpochs)',
    'epoch >= Math.min(0, ...writtenEpochs)',
  ),
  mutant(
    'forget the promise with the copy',
    REMOVAL,
    'sealOperation(partition, epoch),',
    'sealOperation(partition, epoch * 0),',
  ),
  mutant(
    'level the bytes at the cost of zones',
    PLANNER,
    'this.#spread(next) >= spread, accepts',
    'this.#spread(next) >= spread - 1, accepts',
  ),
  mutant(
    'leave a majority in a minority zone',
    PLANNER,
    'inZone.length - dispensableCount',
    'inZone.length - dispensableCount - 1',
  ),
  mutant(
    'replace a member that was down while there was no quorum',
    REBALANCER,
    "!hasQuorum || conditions.get(id) !== 'down'",
    "conditions.get(id) !== 'down' && hasQuorum",
  ),
]

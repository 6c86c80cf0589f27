import type { Command } from 'commander'
import { collect } from '../../input/collect.ts'
import { withoutServer } from '../../input/global-options.ts'
import { numberFlag } from '../../input/number-flag.ts'
import type { Outcome, Session } from '../../session/session.ts'
import type { RemoveFlags, StatusFlags } from './admin.ts'
import type { DrainFlags } from './drain.ts'
import type { FormFlags } from './form.ts'
import type { SetUpFlags } from './join.ts'
import type { RecoverFlags } from './recover.ts'
import type { RollingRestartFlags } from './restart.ts'
import type { ClusterStartFlags } from './start.ts'

/**
 * Adds `aether cluster …`. `run` runs commands that ask a server, `startTrial` the one that runs
 * nodes.
 */
export function defineCluster(
  program: Command,
  run: (work: (session: Session) => Outcome) => Promise<void>,
  startTrial: (flags: ClusterStartFlags) => Promise<void>,
): void {
  const cluster = program
    .command('cluster')
    .description('run several nodes as one, show and change its members')
  withoutServer(cluster.command('start'))
    .description('run a cluster on this machine to try it out, until Ctrl-C')
    .option('--nodes <number>', 'number of nodes (3)', numberFlag(1, NODES_MAX))
    .option('--data <directory>', 'data directory (data)')
    .option('--port <number>', 'HTTP port of the first node (8080)', numberFlag(1, 65_535))
    .action(startTrial)
  defineJoining(cluster, run)
  cluster
    .command('status')
    .description('show the members, waiting nodes and moves')
    .option('--check', 'exit with 1 below full strength')
    .action((flags: StatusFlags) =>
      run(async (session) => (await admin()).clusterStatus(flags, session)),
    )
  cluster
    .command('rolling-restart')
    .description('restart one node after the other without an interruption')
    .option('--timeout <seconds>', 'how long to wait for a node (300)', numberFlag(1, 86_400))
    .action((flags: RollingRestartFlags) =>
      run(async (session) => {
        const { clusterRollingRestart } = await import('./restart.ts')
        return clusterRollingRestart(flags, session)
      }),
    )
  cluster
    .command('add <node>')
    .description('add a node that waits to join; it takes its share of the data')
    .action((id: string) => run(async (session) => (await admin()).clusterAdd(id, session)))
  cluster
    .command('drain <node>')
    .description('move data and instances off a member, until it can be switched off')
    .option('--cancel', 'keep the member after all')
    .action((id: string, flags: DrainFlags) =>
      run(async (session) => (await import('./drain.ts')).clusterDrain(id, flags, session)),
    )
  cluster
    .command('remove <node>')
    .description('remove a member that is lost for good, and rebuild its copies on the others')
    .option('--force', 'even if data is lost with it')
    .action((id: string, flags: RemoveFlags) =>
      run(async (session) => (await admin()).clusterRemove(id, flags, session)),
    )
  cluster
    .command('replicas <count>')
    .description('keep 3 or 5 copies of all data')
    .action((count: string) =>
      run(async (session) => (await admin()).clusterReplicas(count, session)),
    )
  withoutServer(cluster.command('form'))
    .description(
      'let a waiting node of this machine begin a new cluster while a founder is missing',
    )
    .requiredOption('--without <node>', 'the founder that has never had data', collect)
    .option('--config <file>', 'the settings of the node, instead of aether.toml')
    .option('--data <directory>', 'its data directory')
    .action((flags: FormFlags) =>
      run(async (session) => (await import('./form.ts')).clusterForm(flags, session)),
    )
  withoutServer(cluster.command('recover'))
    .description('the majority is gone for good: make this stopped node the only member')
    .option('--config <file>', 'the settings of the node, instead of aether.toml')
    .option('--data <directory>', 'its data directory')
    .option('--others-are-off', 'confirm that, and recover; otherwise only say what may be missing')
    .action((flags: RecoverFlags) =>
      run(async (session) => (await import('./recover.ts')).clusterRecover(flags, session)),
    )
  cluster
    .command('accept-loss')
    .description('let lost partitions go on with what is left of their data')
    .action(() => run(async (session) => (await admin()).clusterAcceptLoss(session)))
}

function defineJoining(
  cluster: Command,
  run: (work: (session: Session) => Outcome) => Promise<void>,
): void {
  const init = withoutServer(cluster.command('init'))
    .description(
      'found a cluster on this machine, and write its settings; a single node keeps its data',
    )
    .option('--advertise <host[:port]>', 'where the other nodes reach this one (as before)')
    .action((flags: SetUpFlags) =>
      run(async (session) => (await import('./join.ts')).clusterInit(flags, session)),
    )
  cluster
    .command('invite')
    .description('print the command with which one further node joins within an hour')
    .action(() => run(async (session) => (await import('./join.ts')).clusterInvite(session)))
  const join = withoutServer(cluster.command('join <invitation>'))
    .description(
      'check ports and clocks, and write the keys and settings of a new or replaced node',
    )
    .option('--advertise <host[:port]>', 'where the other nodes reach this one (found by trying)')
    .action((invitation: string, flags: SetUpFlags) =>
      run(async (session) => (await import('./join.ts')).clusterJoin(invitation, flags, session)),
    )
  for (const command of [init, join]) {
    command
      .option('--id <name>', 'the permanent name of the node (node-1, node-2 and so on)')
      .option('--config <file>', 'the settings to add to, instead of aether.toml')
      .option('--data <directory>', 'its data directory')
      .option('--port <number>', 'its HTTP port', numberFlag(1, 65_535))
  }
}

/** The most voters; a trial has no use for more. */
const NODES_MAX = 5

function admin(): Promise<typeof import('./admin.ts')> {
  return import('./admin.ts')
}

import type { Command } from 'commander'
import { collect } from '../../input/collect.ts'
import { withoutServer } from '../../input/global-options.ts'
import { numberFlag } from '../../input/number-flag.ts'
import type { CommandOutcome, Session } from '../../session/session.ts'
import type { RemoveFlags, StatusFlags } from './admin.ts'
import type { DrainFlags } from './drain.ts'
import type { FormFlags } from './form.ts'
import type { SetUpFlags } from './join.ts'
import type { RecoverFlags } from './recover.ts'
import type { RollingRestartFlags } from './restart.ts'
import type { ClusterStartFlags } from './start.ts'

/**
 * Adds `aether cluster …`. `run` executes a command against a server, and `startTrial` runs a local
 * trial cluster.
 */
export function defineCluster(
  program: Command,
  run: (work: (session: Session) => CommandOutcome) => Promise<void>,
  startTrial: (flags: ClusterStartFlags) => Promise<void>,
): void {
  const cluster = program.command('cluster').description('create a cluster and manage its members')
  withoutServer(cluster.command('start'))
    .description('run a local trial cluster until Ctrl-C')
    .option('--nodes <number>', 'number of nodes (default: 3)', numberFlag(1, NODES_MAX))
    .option('--data <directory>', 'data directory (default: data)')
    .option('--port <number>', 'HTTP port of the first node (default: 8080)', numberFlag(1, 65_535))
    .action(startTrial)
  defineJoining(cluster, run)
  cluster
    .command('status')
    .description('show members, nodes waiting to join, and data transfers')
    .option('--check', 'exit with 1 if the cluster is degraded')
    .action((flags: StatusFlags) =>
      run(async (session) => (await admin()).clusterStatus(flags, session)),
    )
  cluster
    .command('rolling-restart')
    .description('restart nodes one at a time, without downtime')
    .option(
      '--timeout <seconds>',
      'seconds to wait for each node (default: 300)',
      numberFlag(1, 86_400),
    )
    .action((flags: RollingRestartFlags) =>
      run(async (session) => {
        const { clusterRollingRestart } = await import('./restart.ts')
        return clusterRollingRestart(flags, session)
      }),
    )
  cluster
    .command('add <node>')
    .description('add a node that is waiting to join, and rebalance data onto it')
    .action((id: string) => run(async (session) => (await admin()).clusterAdd(id, session)))
  cluster
    .command('drain <node>')
    .description('move data and instances off a member so that it can be shut down')
    .option('--cancel', 'cancel the drain and keep the member')
    .action((id: string, flags: DrainFlags) =>
      run(async (session) => (await import('./drain.ts')).clusterDrain(id, flags, session)),
    )
  cluster
    .command('remove <node>')
    .description('remove a permanently lost member, and rebuild its replicas on other nodes')
    .option('--force', 'remove the member even if this loses data')
    .action((id: string, flags: RemoveFlags) =>
      run(async (session) => (await admin()).clusterRemove(id, flags, session)),
    )
  cluster
    .command('replicas <count>')
    .description('set the replica count for all data to 3 or 5')
    .action((count: string) =>
      run(async (session) => (await admin()).clusterReplicas(count, session)),
    )
  withoutServer(cluster.command('form'))
    .description(
      'form a new cluster although an initial member is missing; run this on one of the other initial members',
    )
    .requiredOption(
      '--without <node>',
      'the missing member, which must never have stored data',
      collect,
    )
    .option('--config <file>', 'node settings file (default: aether.toml)')
    .option('--data <directory>', 'node data directory')
    .action((flags: FormFlags) =>
      run(async (session) => (await import('./form.ts')).clusterForm(flags, session)),
    )
  withoutServer(cluster.command('recover'))
    .description(
      'make this stopped node the only member, to recover after most nodes are permanently lost',
    )
    .option('--config <file>', 'node settings file (default: aether.toml)')
    .option('--data <directory>', 'node data directory')
    .option(
      '--others-are-off',
      'confirm that the other nodes are stopped; without this flag, the command is a dry run that shows possible data loss',
    )
    .action((flags: RecoverFlags) =>
      run(async (session) => (await import('./recover.ts')).clusterRecover(flags, session)),
    )
  cluster
    .command('accept-loss')
    .description(
      'accept data loss, and bring the affected partitions back online with the data that remains',
    )
    .action(() => run(async (session) => (await admin()).clusterAcceptLoss(session)))
}

function defineJoining(
  cluster: Command,
  run: (work: (session: Session) => CommandOutcome) => Promise<void>,
): void {
  const init = withoutServer(cluster.command('init'))
    .description(
      'create a cluster on this machine and write its settings; ' +
        'an existing standalone node keeps its data',
    )
    .option(
      '--advertise <host[:port]>',
      'address at which other nodes reach this node (default: unchanged)',
    )
    .action((flags: SetUpFlags) =>
      run(async (session) => (await import('./join.ts')).clusterInit(flags, session)),
    )
  cluster
    .command('invite')
    .description('print a join command, valid for one node and one hour')
    .action(() => run(async (session) => (await import('./invite.ts')).clusterInvite(session)))
  const join = withoutServer(cluster.command('join <invitation>'))
    .description(
      'set up a new or replacement node: check ports and clocks, then write its keys and settings',
    )
    .option(
      '--advertise <host[:port]>',
      'address at which other nodes reach this node (default: auto-detected)',
    )
    .action((invitation: string, flags: SetUpFlags) =>
      run(async (session) => (await import('./join.ts')).clusterJoin(invitation, flags, session)),
    )
  for (const command of [init, join]) {
    command
      .option('--id <name>', 'permanent node name (default: node-1, node-2 and so on)')
      .option('--zone <name>', 'rack or site of this node; replicas are spread over the zones')
      .option('--config <file>', 'settings file to update (default: aether.toml)')
      .option('--data <directory>', 'node data directory')
      .option('--port <number>', 'node HTTP port', numberFlag(1, 65_535))
  }
}

/**
 * Limit on trial nodes. It equals the maximum number of voters; more would add nothing to a trial.
 */
const NODES_MAX = 5

function admin(): Promise<typeof import('./admin.ts')> {
  return import('./admin.ts')
}

import { type Command, Option } from 'commander'
import { numberFlag } from '../../input/number-flag.ts'
import type { CommandOutcome, Session } from '../../session/session.ts'
import type { KindFlag, SendFlags, SubscriptionFlags, TailFlags } from './messaging-admin.ts'

/** Adds the `aether messaging` commands. `run` executes a command and prints its result. */
export function defineMessaging(
  program: Command,
  run: (work: (session: Session) => CommandOutcome) => Promise<void>,
): void {
  const messaging = program
    .command('messaging')
    .description('manage queues, topics and streams (administrators only)')
  const destinationCommand = (usage: string, description: string) => {
    const kind = new Option(
      '--kind <kind>',
      'resource type; optional if exactly one existing resource has the name that you give',
    )
    const command = messaging.command(usage).description(description)
    return command.addOption(kind.choices(['queue', 'topic', 'stream']))
  }
  messaging
    .command('list')
    .description('list queues, topics and streams with their depth, lag and dead letters')
    .action(() => run(async (session) => (await loadCommands()).list(session)))
  destinationCommand(
    'stats <name>',
    'show partitions and consumers for a name such as orders or shop/orders',
  )
    .alias('show')
    .action((name: string, flags: KindFlag) =>
      run(async (session) => (await loadCommands()).stats(name, flags, session)),
    )
  destinationCommand('tail <name>', 'print the last messages, without consuming them')
    .option('-n, --count <number>', 'number of messages', numberFlag(0, 1_000), 10)
    .option('-f, --follow', 'stream new messages until Ctrl-C')
    .action((name: string, flags: TailFlags) =>
      run(async (session) => (await loadCommands()).tail(name, flags, session)),
    )
  destinationCommand('send <name> [value]', 'send a message; reads stdin if no value is given')
    .option('--key <key>', 'messages with the same key go to the same partition')
    .action((name: string, value: string | undefined, flags: SendFlags) =>
      run(async (session) => (await loadCommands()).send(name, value, flags, session)),
    )
  destinationCommand('dead-letters <name>', 'print the oldest dead letters with their errors')
    .option('--subscription <name>', 'only the dead letters of this topic subscription')
    .action((name: string, flags: SubscriptionFlags) =>
      run(async (session) => (await loadCommands()).deadLetters(name, flags, session)),
    )
  destinationCommand('redrive <name>', 'deliver the dead letters again')
    .option('--subscription <name>', 'only the dead letters of this topic subscription')
    .action((name: string, flags: SubscriptionFlags) =>
      run(async (session) => (await loadCommands()).redrive(name, flags, session)),
    )
  destinationCommand('delete <name>', 'delete a queue, topic or stream with all its messages')
    .alias('remove')
    .action((name: string, flags: KindFlag) =>
      run(async (session) => (await loadCommands()).remove(name, flags, session)),
    )
}

function loadCommands(): Promise<typeof import('./messaging-admin.ts')> {
  return import('./messaging-admin.ts')
}

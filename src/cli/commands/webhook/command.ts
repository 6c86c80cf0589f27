import { type Command, Option } from 'commander'
import { repositoryOption } from '../../input/global-options.ts'
import type { CommandOutcome, Session } from '../../session/session.ts'
import type { WebhookFlags } from './webhook.ts'

/** Adds `aether webhook …`. `run` executes a command and prints its result. */
export function defineWebhook(
  program: Command,
  run: (work: (session: Session) => CommandOutcome) => Promise<void>,
): void {
  const webhook = program
    .command('webhook')
    .description(
      'notify other systems of deploys, deletes and new advisories (administrators only)',
    )
  webhook
    .command('add <name> <url>')
    .addOption(repositoryOption('only for this hosted repository'))
    .description('add a webhook and print its signing secret once')
    .addOption(
      new Option('--event <event>', 'send only this event (default: deploy and delete)').choices([
        'deploy',
        'delete',
        'advisory',
      ]),
    )
    .option('--group <groupId>', 'only events for this groupId and the groupIds below it')
    .action((name: string, url: string, flags: WebhookFlags) =>
      run(async (session) => (await load()).add(name, url, flags, session)),
    )
  webhook
    .command('list')
    .description('list webhooks and their delivery status')
    .action(() => run(async (session) => (await load()).list(session)))
  webhook
    .command('test <name>')
    .description('send a signed ping')
    .action((name: string) => run(async (session) => (await load()).test(name, session)))
  webhook
    .command('remove <name>')
    .description('remove a webhook and its pending deliveries')
    .action((name: string) => run(async (session) => (await load()).remove(name, session)))
}

function load(): Promise<typeof import('./webhook.ts')> {
  return import('./webhook.ts')
}

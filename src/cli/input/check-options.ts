import { type Command, Option } from 'commander'
import { REFUSABLE } from '../../api-types/repository-settings.ts'

/** Adds the options of the checks that stages and promotions share. */
export function withCheckOptions(command: Command): Command {
  return command
    .option('--allow-snapshots', 'accept dependencies on SNAPSHOTs')
    .addOption(
      new Option(
        '--fail-on <severity>',
        'reject the release if it has an advisory finding of this severity or higher; dismissed findings are ignored',
      ).choices(REFUSABLE),
    )
    .option(
      '--allow-unchecked',
      'with --fail-on, accept dependencies and files that could not be checked',
    )
}

import { type Command, Option } from 'commander'
import { REFUSABLE } from '../../../api-types/repository-settings.ts'
import type { StageChecks } from '../../../api-types/stages.ts'
import { repositoryOption } from '../../input/global-options.ts'
import type { Outcome, Session } from '../../session/session.ts'
import type { RunFlags } from './run.ts'
import type { ListFlags, OpenFlags } from './stage.ts'

type Run = (work: (session: Session) => Outcome) => Promise<void>

/** Adds `aether stage`. */
export function defineStage(program: Command, run: Run): void {
  const commands = () => import('./stage.ts')
  const stage = program.command('stage').description('publish a release whole or not at all')
  withCheckOptions(
    withOpenOptions(stage.command('run <command...>'), 'the one that the build names, or releases'),
  )
    .description('let a build deploy to a new stage, and publish that if the build succeeds')
    .option('--hold', 'keep the stage for testing instead, and print its URL')
    .action((words: string[], flags: RunFlags) =>
      run(async (session) => (await import('./run.ts')).runStaged(words, flags, session)),
    )
  withOpenOptions(stage.command('open'), 'releases')
    .description(
      'open a stage for --repository (default: releases), and print the URL to deploy to',
    )
    .action((flags: OpenFlags) => run(async (session) => (await commands()).open(flags, session)))
  stage
    .command('list', { isDefault: true })
    .addOption(repositoryOption())
    .description('show the stages that you may publish, newest first')
    .option('--all', 'also those that were published or dropped in the last day')
    .action((flags: ListFlags) => run(async (session) => (await commands()).list(flags, session)))
  withCheckOptions(stage.command('show <stage>'))
    .description('show what a stage holds, and what keeps it from being published')
    .action((id: string, checks: StageChecks) =>
      run(async (session) => (await commands()).show(id, checks, session)),
    )
  stage
    .command('test <stage> <command...>')
    .description('build another project against an open stage, with temporary caches')
    .addOption(repositoryOption('where everything else comes from (default: public)'))
    .action((id: string, words: string[]) =>
      run(async (session) => (await import('./consumer-test.ts')).testStage(id, words, session)),
    )
  withCheckOptions(stage.command('publish <stage>'))
    .description('check a stage, and make all of it appear in its repository')
    .action((id: string, checks: StageChecks) =>
      run(async (session) => (await commands()).publish(id, checks, session)),
    )
  stage
    .command('drop <stage>')
    .alias('remove')
    .description('delete a stage with its files')
    .action((id: string) => run(async (session) => (await commands()).drop(id, session)))
}

function withOpenOptions(command: Command, destination: string): Command {
  return command
    .addOption(repositoryOption(`where the stage is published (default: ${destination})`))
    .option(
      '--with <name>',
      'a token, user:<name> or trust:<rule> that may also fill, publish and drop it; repeatable',
      (name: string, before: readonly string[] = []) => [...before, name],
    )
}

function withCheckOptions(command: Command): Command {
  return command
    .option('--allow-snapshots', 'accept dependencies on SNAPSHOTs')
    .addOption(
      new Option(
        '--fail-on <severity>',
        'refuse if a finding that is not dismissed is this severe or worse',
      ).choices(REFUSABLE),
    )
    .option(
      '--allow-unchecked',
      'with --fail-on, accept dependencies and files that could not be checked',
    )
}

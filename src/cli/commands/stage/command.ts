import type { Command } from 'commander'
import type { StageChecks } from '../../../api-types/stages.ts'
import { withCheckOptions } from '../../input/check-options.ts'
import { repositoryOption } from '../../input/global-options.ts'
import type { CommandOutcome, Session } from '../../session/session.ts'
import type { RunFlags } from './run.ts'
import type { ListFlags, OpenFlags } from './stage.ts'

type Run = (work: (session: Session) => CommandOutcome) => Promise<void>

/** Adds `aether stage`. */
export function defineStage(program: Command, run: Run): void {
  const commands = () => import('./stage.ts')
  const stage = program.command('stage').description('stage a release and publish it atomically')
  const runCommand = withOpenOptions(
    stage.command('run <command...>'),
    'the repository that the build deploys to; "releases" if Aether cannot detect it',
  )
  withCheckOptions(runCommand)
    .description(
      'run a build that deploys to a new stage, and publish the stage if the build succeeds',
    )
    .option('--hold', 'keep the stage open for testing instead of publishing it, and print its URL')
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
    .description('list the stages that you may publish, newest first')
    .option('--all', 'include stages published or dropped in the last day')
    .action((flags: ListFlags) => run(async (session) => (await commands()).list(flags, session)))
  withCheckOptions(stage.command('show <stage>'))
    .description("show a stage's contents and any problems that prevent publishing")
    .action((id: string, checks: StageChecks) =>
      run(async (session) => (await commands()).show(id, checks, session)),
    )
  stage
    .command('test <stage> <command...>')
    .description('build another project against an open stage, with temporary caches')
    .addOption(repositoryOption('repository for all other dependencies (default: public)'))
    .action((id: string, words: string[]) =>
      run(async (session) => (await import('./consumer-test.ts')).testStage(id, words, session)),
    )
  withCheckOptions(stage.command('publish <stage>'))
    .description('validate a stage and publish all its files to its repository')
    .action((id: string, checks: StageChecks) =>
      run(async (session) => (await commands()).publish(id, checks, session)),
    )
  stage
    .command('drop <stage>')
    .alias('remove')
    .description('delete a stage with its files')
    .action((id: string) => run(async (session) => (await commands()).drop(id, session)))
}

function withOpenOptions(command: Command, defaultDestination: string): Command {
  return command
    .addOption(repositoryOption(`where the stage is published (default: ${defaultDestination})`))
    .option(
      '--with <name>',
      'share the stage with a token, user:<name> or trust:<rule>, which can then deploy, publish and drop; repeatable',
      (name: string, previous: readonly string[] = []) => [...previous, name],
    )
}

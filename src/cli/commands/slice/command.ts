import type { Command } from 'commander'
import { err } from '../../../base/result.ts'
import { refused } from '../../../client/failure.ts'
import { withoutServer } from '../../input/global-options.ts'
import { numberFlag } from '../../input/number-flag.ts'
import type { CommandOutcome, Session } from '../../session/session.ts'

type NewFlags = { readonly java?: boolean; readonly gradle?: boolean }
type DevFlags = { readonly debug?: boolean; readonly debugPort?: number }

/** Adds `aether slice …`, the commands for slice authors. */
export function defineSliceCommands(
  program: Command,
  run: (work: (session: Session) => CommandOutcome) => Promise<void>,
  runLocally: (
    work: (context: Pick<Session, 'environment' | 'json'>) => CommandOutcome,
  ) => Promise<void>,
): void {
  const slice = program
    .command('slice')
    .description('develop slices in Java, TypeScript or JavaScript')
  slice
    .command('new <name>')
    .description('create a project with a slice and its test')
    .option('--java', 'create a Java project for Maven instead of a TypeScript project')
    .option('--gradle', 'create a Java project for Gradle 8.2 or newer')
    .action((name: string, { java, gradle = false }: NewFlags) => {
      if (java || gradle) {
        return run(async (session) =>
          (await import('./new-java.ts')).newJavaSlice(name, gradle, session),
        )
      }
      return runLocally(async ({ environment }) =>
        (await import('./new.ts')).newSlice(name, environment),
      )
    })
  withoutServer(slice.command('update [folder]'))
    .description("update a project's Aether dependency to this version")
    .action((folder = '.') =>
      runLocally(async ({ environment }) =>
        (await import('./new.ts')).updateSlice(folder, environment),
      ),
    )
  withoutServer(slice.command('test [arguments...]'))
    .description("run a TypeScript project's tests with node --test; put its options after --")
    .action((args: readonly string[]) =>
      runLocally(async (context) => (await import('./run-tests.ts')).testSlices(args, context)),
    )
  withoutServer(slice.command('build [folder]'))
    .description('build a jar for the slice in a folder, or for each slice in its subfolders')
    .action((folder = '.') =>
      runLocally((context) =>
        withBundler(async () => (await import('./build.ts')).buildSlices(folder, context)),
      ),
    )
  slice
    .command('dev [folder]')
    .description('run the slice in a folder locally, and restart it after each change')
    .option('--debug', 'listen for a debugger on port 5005 for Java or 9229 for TypeScript')
    .option(
      '--debug-port <port>',
      'listen for a debugger on this port; additional slices use consecutive ports',
      numberFlag(1_024, 65_000),
    )
    .action((folder = '.', { debug, debugPort }: DevFlags) => {
      const debugging = debug || debugPort !== undefined ? { port: debugPort } : undefined
      return run((session) =>
        withBundler(async () =>
          (await import('./dev.ts')).developSlices(folder, debugging, session),
        ),
      )
    })
}

/**
 * Runs a command that needs esbuild, and explains the failure if it is missing, as in the container
 * image.
 */
async function withBundler(work: () => CommandOutcome): CommandOutcome {
  try {
    return await work()
  } catch (cause) {
    if ((cause as NodeJS.ErrnoException).code !== 'ERR_MODULE_NOT_FOUND') throw cause
    const next = 'Install Aether with npm, which includes esbuild.'
    return err(refused('the package esbuild is missing; it is required to bundle slices', next))
  }
}

import type { Command } from 'commander'
import type { CommandOutcome, Session } from '../../session/session.ts'

type Run = (work: (session: Session) => CommandOutcome) => Promise<void>

/** Adds `aether claim`. */
export function defineClaim(program: Command, run: Run): void {
  const commands = () => import('./claim.ts')
  const claim = program
    .command('claim')
    .description('manage claims, which reserve your artifact names to prevent dependency confusion')
  claim
    .command('list [group[:artifact]]')
    .description('list artifacts and groups that are never requested from upstreams')
    .action((target: string | undefined) =>
      run(async (session) => (await commands()).list(target, session)),
    )
  claim
    .command('add <organisation>')
    .description('claim an organisation, such as com.acme, with all its subgroups')
    .action((target: string) => run(async (session) => (await commands()).add(target, session)))
  claim
    .command('share <group[:artifact]>')
    .description(
      "allow an upstream's versions of a claimed artifact, groupId, or organisation such as 'org.lib.*'",
    )
    .requiredOption('--with <proxy>', 'the proxy repository')
    .action((target: string, flags: { with: string }) =>
      run(async (session) => (await commands()).share(target, flags.with, session)),
    )
  claim
    .command('unshare <group[:artifact]>')
    .description('undo claim share')
    .requiredOption('--with <proxy>', 'the proxy repository')
    .action((target: string, flags: { with: string }) =>
      run(async (session) => (await commands()).unshare(target, flags.with, session)),
    )
  claim
    .command('remove <group[:artifact]>')
    .description('remove a claim; unless it is on an organisation, the next deploy recreates it')
    .action((target: string) => run(async (session) => (await commands()).remove(target, session)))
  claim
    .command('copies')
    .description(
      'list cached files that builds cannot download because of the private_groups setting',
    )
    .action(() => run(async (session) => (await commands()).copies(session)))
}

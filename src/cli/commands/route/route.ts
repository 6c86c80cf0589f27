import type { Command } from 'commander'
import type { CommandOutcome, Session } from '../../session/session.ts'

/** Adds the `aether route` commands. `run` executes a command and prints its result. */
export function defineRoute(
  program: Command,
  run: (work: (session: Session) => CommandOutcome) => Promise<void>,
): void {
  const loadCommands = () => import('./route-admin.ts')
  const route = program.command('route').description('show how requests are routed to slices')
  route
    .command('list [blueprint]')
    .description("list routes, their instances and their hosts' certificates")
    .action((blueprint: string | undefined) =>
      run(async (session) => (await loadCommands()).list(blueprint, session)),
    )
  route
    .command('test <method> <path>')
    .description(
      'show which route matches a request, and why others do not; exits with 1 if nothing serves it',
    )
    .option('--host <name>', 'request host name, unless <path> is a URL')
    .action((method: string, path: string, { host }: { host?: string }) =>
      run(async (session) => (await loadCommands()).test(method, path, host, session)),
    )
  route
    .command('order-certificates')
    .description('retry failed certificate orders now')
    .action(() => run(async (session) => (await import('./certificates.ts')).order(session)))
  route
    .command('renew-certificate <host>')
    .description('order a new certificate and key for one host now, as after a revocation')
    .action((host: string) =>
      run(async (session) => (await import('./certificates.ts')).renew(host, session)),
    )
}

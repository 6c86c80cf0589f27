import type { Command } from 'commander'
import type { CommandOutcome, Session } from '../../session/session.ts'

type AdminFlags = { readonly input?: string }

/** Adds `aether admin`, which calls the admin methods of any service. */
export function defineAdmin(
  program: Command,
  run: (work: (session: Session) => CommandOutcome) => Promise<void>,
): void {
  program
    .command('admin')
    .description("list or call a service's admin methods")
    .argument('<service>', 'service name, such as artifact-repo')
    .argument('[method]')
    .argument('[fields...]', 'input fields, as name=value')
    .option('--input <json>', 'input as JSON; - reads it from stdin')
    .action(
      async (service: string, method: string | undefined, fields: string[], flags: AdminFlags) => {
        const { callMethod, listMethods } = await import('./admin.ts')
        await run((session) =>
          method === undefined
            ? listMethods(service, session)
            : callMethod({ service, method, fields, json: flags.input }, session),
        )
      },
    )
}

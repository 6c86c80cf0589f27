import type { Server } from './server.ts'

/** The working directory and environment variables of a command. */
export type Environment = {
  readonly env: Readonly<Record<string, string | undefined>>
  readonly cwd: string
}

/** The subset of a command's session for code that neither prints nor prompts. */
export type Caller = { readonly server: Server; readonly environment: Environment }

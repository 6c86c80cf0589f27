import type { Session } from '../client/session.ts'
import { plain } from './plain.ts'

/** Writes a warning to stderr, so that it shows with `--json` too. */
export function warn({ surroundings }: Pick<Session, 'surroundings'>, text: string): void {
  surroundings.stderr.write(`aether: warning: ${plain(text)}\n`)
}

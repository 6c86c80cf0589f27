import { plain } from '../../client/plain.ts'
import type { Session } from '../session/session.ts'

/** Writes a warning to stderr, so that it is also visible with `--json`. */
export function warn({ environment }: Pick<Session, 'environment'>, text: string): void {
  environment.stderr.write(`aether: warning: ${plain(text)}\n`)
}
